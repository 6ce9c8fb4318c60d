//! The parameters of a new order that Binance does not have: `expireDate`, `shortSale` and `customerAccount`.

use binance_api::params::Params;
use gateway_core::calendar::{DATE_ALLOWED, parse_date};
use gateway_core::error::ApiError;
use protocol::command::{CustomerAccount, OrderDetails, OrderRequest};
use protocol::{ShortSale, Side, TimeInForce};

/// Returns `None` for an order without details.
#[inline(always)]
pub(super) fn read(
    params: &Params<'_>,
    request: &OrderRequest,
) -> Result<Option<OrderDetails>, ApiError> {
    let has_details = request.time_in_force == TimeInForce::Gtd
        || params.get("expireDate").is_some()
        || params.get("shortSale").is_some()
        || params.get("customerAccount").is_some();
    if !has_details {
        return Ok(None);
    }
    parse(params, request).map(Some)
}

#[cold]
fn parse(params: &Params<'_>, request: &OrderRequest) -> Result<OrderDetails, ApiError> {
    let mut details = OrderDetails::NONE;
    if request.time_in_force == TimeInForce::Gtd {
        let date = parse_date(params.required("expireDate")?);
        details.expire_date =
            date.ok_or_else(|| ApiError::illegal("expireDate", DATE_ALLOWED))?.into();
    } else if params.get("expireDate").is_some() {
        return Err(ApiError::not_required("expireDate"));
    }
    if let Some(mark) = params.get("shortSale") {
        if request.side == Side::Buy {
            return Err(ApiError::not_required("shortSale"));
        }
        details.short_sale = ShortSale::parse(mark)
            .ok_or_else(|| ApiError::illegal("shortSale", "SHORT, SHORT_EXEMPT"))?;
    }
    if let Some(name) = params.get("customerAccount") {
        let name = CustomerAccount::new(name).ok().filter(accounts::ids::is_customer_account);
        details.customer_account = name.ok_or_else(|| {
            ApiError::illegal("customerAccount", "up to 48 bytes of printable text")
        })?;
    }
    Ok(details)
}
