import java.net.URI;

/** Calls Binance's URL with Java's default trust store. */
public class Ping {
    public static void main(String[] arguments) throws Exception {
        var url = URI.create("https://api.binance.com/api/v3/time").toURL();
        System.out.println(new String(url.openStream().readAllBytes()));
    }
}
