//! Draws the screen of `novacron top`.

use anyhow::Result;
use clap::ValueEnum;
use client::v1;
use ratatui::{
    Frame, Terminal,
    backend::TestBackend,
    layout::{Constraint, Layout, Rect},
    style::{Color, Modifier, Style, Stylize},
    text::{Line, Span},
    widgets::{Cell, Paragraph, Row, Table},
};
use serde_json::Value;

use super::{ClusterSample, cluster, host, operation, vm};
use crate::output::Column;

/// The table that the screen shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum View {
    /// VMs.
    Vms,
    /// Hosts.
    Hosts,
    /// Operations, the unfinished ones first.
    Operations,
    /// Nodes.
    Nodes,
}

impl View {
    const ALL: [View; 4] = [View::Vms, View::Hosts, View::Operations, View::Nodes];

    pub(super) fn next(self) -> View {
        let at = View::ALL.iter().position(|view| *view == self).unwrap_or_default();
        View::ALL[(at + 1) % View::ALL.len()]
    }

    const fn title(self) -> &'static str {
        match self {
            View::Vms => "VMs",
            View::Hosts => "Hosts",
            View::Operations => "Operations",
            View::Nodes => "Nodes",
        }
    }

    fn columns(self) -> Vec<&'static Column> {
        let columns = match self {
            View::Vms => vm::COLUMNS,
            View::Hosts => host::COLUMNS,
            View::Operations => operation::COLUMNS,
            View::Nodes => cluster::COLUMNS,
        };
        columns.iter().filter(|column| !column.wide).collect()
    }
}

/// The data and the view settings.
pub(super) struct Screen {
    pub(super) view: View,
    pub(super) filter: String,
    /// Whether keys go into the filter.
    pub(super) is_typing: bool,
    pub(super) reversed: bool,
    /// The sort column; `None` keeps the API's order.
    sort_column: Option<usize>,
    /// The first row that is shown.
    pub(super) first_row: usize,
    sample: ClusterSample,
    /// The error of the last refresh, if it failed.
    refresh_error: Option<String>,
}

impl Screen {
    pub(super) fn new(view: View, filter: String) -> Screen {
        Screen {
            view,
            filter,
            is_typing: false,
            reversed: false,
            sort_column: None,
            first_row: 0,
            sample: ClusterSample::default(),
            refresh_error: None,
        }
    }

    /// Stores a new sample. After an error the previous one stays on the screen.
    pub(super) fn set_sample(&mut self, sample: Result<ClusterSample>) {
        match sample {
            Ok(sample) => (self.sample, self.refresh_error) = (sample, None),
            Err(error) => self.refresh_error = Some(format!("{error:#}")),
        }
    }

    pub(super) fn switch_to(&mut self, view: View) {
        (self.view, self.sort_column, self.first_row) = (view, None, 0);
    }

    pub(super) fn sort_by_next(&mut self) {
        let count = self.view.columns().len();
        self.sort_column = match self.sort_column {
            None => Some(0),
            Some(column) if column + 1 < count => Some(column + 1),
            Some(_) => None,
        };
    }

    pub(super) fn scroll(&mut self, rows: isize) {
        let last = self.rows().len().saturating_sub(1);
        self.first_row = self.first_row.saturating_add_signed(rows).min(last);
    }

    /// Returns the cells of all rows, filtered and sorted.
    fn rows(&self) -> Vec<Vec<String>> {
        let nodes: Vec<Value>;
        let rows = match self.view {
            View::Vms => &self.sample.vms,
            View::Hosts => &self.sample.hosts,
            View::Operations => &self.sample.operations,
            View::Nodes => {
                let row = |node| serde_json::to_value(node).unwrap_or_default();
                nodes = self.sample.cluster.nodes.iter().map(row).collect();
                &nodes
            }
        };
        let columns = self.view.columns();
        let mut rows: Vec<&Value> = rows.iter().collect();
        // Finished operations go last. The sort is stable.
        rows.sort_by_key(|row| {
            let status = row["status"].as_str().unwrap_or_default();
            self.view == View::Operations && matches!(status, "done" | "rolled_back")
        });
        let cells = |row: &Value| -> Vec<String> {
            columns.iter().map(|column| (column.cell)(row)).collect()
        };
        let wanted = self.filter.to_lowercase();
        let mut rows: Vec<Vec<String>> = rows.into_iter().map(cells).collect();
        rows.retain(|row| row.iter().any(|cell| cell.to_lowercase().contains(&wanted)));
        if let Some(column) = self.sort_column {
            rows.sort_by(|a, b| compare_cells(&a[column], &b[column]));
        }
        if self.reversed {
            rows.reverse();
        }
        rows
    }

    pub(super) fn draw(&self, frame: &mut Frame<'_>) {
        let parts = [
            Constraint::Length(1),
            Constraint::Length(1),
            Constraint::Fill(1),
            Constraint::Length(1),
        ];
        let [head, tabs, body, foot] = Layout::vertical(parts).areas(frame.area());
        frame.render_widget(Paragraph::new(self.head()), head);
        frame.render_widget(Paragraph::new(self.tabs()), tabs);
        self.table(frame, body);
        frame.render_widget(Paragraph::new(self.foot()), foot);
    }

    fn head(&self) -> Line<'static> {
        let v1::Cluster {
            name,
            leader,
            term,
            losable,
            answered_by,
            hosts_ready,
            hosts_asleep,
            hosts,
            vms,
            open_operations,
            ..
        } = &self.sample.cluster;
        let leader = match leader.as_str() {
            "" => "no leader".red().bold(),
            leader => format!("leader {leader} (term {term})").into(),
        };
        let hosts_part = Span::from(format!("{hosts_ready}/{hosts} hosts"));
        let hosts_part =
            if hosts_ready + hosts_asleep < *hosts { hosts_part.red() } else { hosts_part };
        let gap = || Span::from("  ");
        // Only the leader knows which voters are reachable.
        let losable = match answered_by == &self.sample.cluster.leader {
            true => format!("voters that can fail: {losable}").into(),
            false => format!("as {answered_by} sees it").into(),
        };
        let counts = format!("{vms} VMs  {open_operations} unfinished operations").into();
        Line::from(vec![
            name.clone().bold(),
            gap(),
            leader,
            gap(),
            losable,
            gap(),
            hosts_part,
            gap(),
            counts,
        ])
    }

    fn tabs(&self) -> Line<'static> {
        let tab = |(number, view): (usize, View)| {
            let text = Span::from(format!(" {} {} ", number + 1, view.title()));
            if view == self.view { text.reversed() } else { text }
        };
        Line::from_iter(View::ALL.into_iter().enumerate().map(tab))
    }

    fn table(&self, frame: &mut Frame<'_>, area: Rect) {
        let (columns, rows) = (self.view.columns(), self.rows());
        let widths = columns.iter().enumerate().map(|(at, column)| {
            let cells = rows.iter().map(|row| row[at].chars().count());
            let widest = cells.chain([column.header.len() + 1]).max().unwrap_or_default();
            u16::try_from(widest.min(40)).unwrap_or(40)
        });
        let mark = if self.reversed { "▲" } else { "▼" };
        let heads = columns.iter().enumerate().map(|(at, column)| match self.sort_column {
            Some(sort_column) if sort_column == at => format!("{}{mark}", column.header),
            _ => column.header.to_owned(),
        });
        let header = Row::new(heads).style(Style::new().add_modifier(Modifier::BOLD));
        let widths: Vec<Constraint> = widths.map(Constraint::Length).collect();
        let shown = rows
            .iter()
            .skip(self.first_row.min(rows.len().saturating_sub(1)))
            .map(|row| Row::new(row.iter().map(|cell| colored_cell(cell))));
        let table = Table::new(shown, widths).header(header).column_spacing(2);
        frame.render_widget(table, area);
    }

    fn foot(&self) -> Line<'static> {
        if self.is_typing {
            return Line::from(format!(
                "/{}▏ Enter applies the filter, Esc clears it",
                self.filter
            ));
        }
        if let Some(error) = &self.refresh_error {
            return Line::from(format!("outdated: {error}")).red();
        }
        let filter = match self.filter.as_str() {
            "" => String::new(),
            filter => format!("  filter: {filter}"),
        };
        Line::from(format!("Tab next  s sort  r reverse  / filter  ↑↓ scroll  q quit{filter}"))
            .dim()
    }

    /// Renders one screen as text, tall enough for all rows.
    pub(super) fn text(&self, columns: u16) -> String {
        /// Lines besides the rows: head, tabs, column headers, foot.
        const EXTRA_LINES: usize = 4;
        let rows = u16::try_from(self.rows().len() + EXTRA_LINES).unwrap_or(u16::MAX);
        let Ok(mut terminal) = Terminal::new(TestBackend::new(columns, rows.min(1_000)));
        let Ok(drawn) = terminal.draw(|frame| self.draw(frame));
        let buffer = drawn.buffer;
        let line = |y: u16| -> String {
            let line: String = (0..buffer.area.width).map(|x| buffer[(x, y)].symbol()).collect();
            line.trim_end().to_owned()
        };
        (0..buffer.area.height).map(line).collect::<Vec<_>>().join("\n")
    }
}

/// Colours a cell that has a status.
fn colored_cell(text: &str) -> Cell<'static> {
    let color = match text {
        "running" | "ready" | "done" | "leader" => Some(Color::Green),
        "failed" | "lost" | "unknown" | "stuck" => Some(Color::Red),
        "pending" | "migrating" | "draining" | "cordoned" | "unwinding" | "rolled_back" => {
            Some(Color::Yellow)
        }
        _ => None,
    };
    let cell = Cell::from(text.to_owned());
    match color {
        Some(color) => cell.style(Style::new().fg(color)),
        None => cell,
    }
}

/// Compares cells by their leading numbers if both have one, else as text.
fn compare_cells(a: &str, b: &str) -> std::cmp::Ordering {
    let number = |text: &str| -> Option<f64> {
        let end = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
        text[..end].parse().ok()
    };
    match (number(a), number(b)) {
        (Some(left), Some(right)) => left.total_cmp(&right).then_with(|| a.cmp(b)),
        _ => a.cmp(b),
    }
}

#[cfg(test)]
mod tests {
    use client::v1;
    use crossterm::event::{KeyCode, KeyEvent};
    use serde_json::json;

    use super::*;

    fn screen() -> Screen {
        let vm = |name: &str, phase: &str, memory: u64| json!({"name": name, "phase": phase, "host": "h1", "spec": {"vcpus": 1, "memoryMib": memory.to_string(), "image": "tiny"}});
        let node = |name: &str, role: &str| v1::Node {
            name: name.to_owned(),
            role: role.to_owned(),
            ..Default::default()
        };
        let mut screen = Screen::new(View::Vms, String::new());
        screen.set_sample(Ok(ClusterSample {
            cluster: v1::Cluster {
                name: "lab".to_owned(),
                leader: "n2".to_owned(),
                term: 4,
                losable: 1,
                answered_by: "n2".to_owned(),
                hosts_ready: 1,
                hosts: 2,
                vms: 3,
                open_operations: 1,
                nodes: vec![node("n1", "voter"), node("n2", "leader")],
                ..Default::default()
            },
            vms: vec![
                vm("web", "running", 512),
                vm("db", "stopped", 2_048),
                vm("old", "unknown", 64),
            ],
            ..Default::default()
        }));
        screen
    }

    /// Checks the first column after pressing `keys`.
    fn check(keys: &[KeyCode], expected: &[&str]) {
        let mut screen = screen();
        for key in keys {
            assert!(!screen.handle_key(KeyEvent::from(*key)), "{keys:?} left");
        }
        let rows = screen.rows();
        let shown: Vec<&str> =
            rows.iter().skip(screen.first_row).map(|row| row[0].as_str()).collect();
        assert_eq!(shown, expected, "{keys:?}");
    }

    #[test]
    fn keys_sort_filter_and_switch() {
        let c = KeyCode::Char;
        check(&[], &["web", "db", "old"]);
        check(&[c('s')], &["db", "old", "web"]);
        check(&[c('s'), c('r')], &["web", "old", "db"]);
        // By memory, as numbers.
        check(&[c('s'); 5], &["old", "web", "db"]);
        check(&[c('/'), c('d'), c('b'), KeyCode::Enter], &["db"]);
        check(&[c('/'), c('q'), KeyCode::Backspace, c('u'), c('n'), c('k')], &["old"]);
        check(&[c('/'), c('x'), KeyCode::Esc], &["web", "db", "old"]);
        check(&[KeyCode::Down], &["db", "old"]);
        check(&[KeyCode::PageDown], &["old"]);
        check(&[c('4')], &["n1", "n2"]);
        check(
            &[KeyCode::Tab, KeyCode::Tab, KeyCode::Tab, KeyCode::Tab, KeyCode::Home],
            &["web", "db", "old"],
        );
        for leave in [c('q'), KeyCode::Esc] {
            assert!(screen().handle_key(KeyEvent::from(leave)));
        }
    }

    #[test]
    fn screen_is_rendered_and_survives_a_failed_refresh() {
        let mut screen = screen();
        screen.sort_by_next();
        let expected = "\
lab  leader n2 (term 4)  voters that can fail: 1  1/2 hosts  3 VMs  1 unfinished operations
 1 VMs  2 Hosts  3 Operations  4 Nodes
NAME▼  PHASE    HOST   VCPUS   MEMORY    IMAGE   ADDRESSES
db     stopped  h1     1       2048 MiB  tiny    -
old    unknown  h1     1       64 MiB    tiny    -
web    running  h1     1       512 MiB   tiny    -
Tab next  s sort  r reverse  / filter  ↑↓ scroll  q quit";
        assert_eq!(screen.text(100), expected);
        screen.set_sample(Err(anyhow::anyhow!("nobody answers")));
        let text = screen.text(100);
        assert!(text.contains("web") && text.ends_with("outdated: nobody answers"), "{text}");
    }
}
