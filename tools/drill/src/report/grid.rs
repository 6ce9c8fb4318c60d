//! A table of texts, for the terminal and for a page.

use html_page::escaped;

use crate::recovery::Recovery;

pub(crate) struct Grid {
    /// The first is that of the rows' titles.
    pub(crate) headings: Vec<&'static str>,
    pub(crate) rows: Vec<GridRow>,
}

pub(crate) struct GridRow {
    pub(crate) title: &'static str,
    /// The class of its mark on a page.
    pub(crate) mark: &'static str,
    pub(crate) cells: Vec<String>,
}

impl Grid {
    /// Appends the outage and the loss of each row, with their targets.
    pub(crate) fn with_recoveries<'a>(
        mut self,
        recoveries: impl Iterator<Item = &'a Recovery>,
    ) -> Grid {
        let recoveries = Vec::from_iter(recoveries);
        self.headings.extend(Recovery::HEADINGS);
        for (row, recovery) in self.rows.iter_mut().zip(&recoveries) {
            row.cells.extend(recovery.cells());
        }
        // This figure alone can miss the RPO, so it stands before it. The last two columns are the RPO and the verdict.
        if recoveries.iter().any(|recovery| !recovery.possible_loss.is_zero()) {
            self.headings.insert(self.headings.len() - 2, "Possible loss");
            for (row, recovery) in self.rows.iter_mut().zip(&recoveries) {
                row.cells.insert(row.cells.len() - 2, recovery.possible_loss_text());
            }
        }
        self
    }

    pub(crate) fn text(&self) -> String {
        let mut lines = vec![self.headings.clone()];
        for row in &self.rows {
            lines.push(
                [row.title].into_iter().chain(row.cells.iter().map(String::as_str)).collect(),
            );
        }
        let width = |column: usize| lines.iter().map(|line| line[column].len()).max().unwrap_or(0);
        let mut text = String::new();
        for line in &lines {
            text += &format!("{:<1$}", line[0], width(0));
            for (column, cell) in line.iter().enumerate().skip(1) {
                text += &format!("  {cell:>0$}", width(column));
            }
            text += "\n";
        }
        text
    }

    pub(crate) fn html(&self) -> String {
        let headings = self.headings.iter().map(|name| format!("<th scope=\"col\">{name}"));
        let mut text = format!("<table><thead><tr>{}</thead>\n", String::from_iter(headings));
        for GridRow { title, mark, cells } in &self.rows {
            text += &format!("<tr><th scope=\"row\"><span class=\"state {mark}\">{title}</span>");
            for (name, cell) in self.headings[1..].iter().zip(cells) {
                // A narrow screen shows each label beside its cell.
                text += &format!("<td data-label=\"{name}\">{}", escaped(cell));
            }
            text += "\n";
        }
        text + "</table>\n"
    }
}
