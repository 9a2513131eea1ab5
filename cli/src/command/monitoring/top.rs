//! `novacron top`: a live full-screen view of the cluster.

mod screen;

use std::{io::IsTerminal, time::Duration};

use anyhow::{Context, Result, ensure};
use clap::Args;
use client::v1::{
    self, clusters_client::ClustersClient, hosts_client::HostsClient,
    operations_client::OperationsClient, vms_client::VmsClient,
};
use crossterm::event::{self, Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use serde::Serialize;
use serde_json::Value;
use tokio::sync::mpsc;

use crate::{
    Session, all_pages, call,
    command::{
        cluster,
        compute::{host, operation, vm},
    },
    when,
};
use screen::{Screen, View};

/// The options of `novacron top`.
#[derive(Args, Clone, Debug)]
pub struct Top {
    /// The time between updates: seconds, or with a unit as in 1m.
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = parse_interval)]
    interval: u32,
    /// The view to start with.
    #[arg(long, value_enum, default_value_t = View::Vms)]
    view: View,
    /// Show only rows that contain this text.
    #[arg(long, default_value = "", hide_default_value = true)]
    filter: String,
    /// Print one screen of this width, in columns, and exit: for files and scripts.
    #[arg(long, value_name = "COLUMNS", value_parser = clap::value_parser!(u16).range(40..=500))]
    once: Option<u16>,
}

fn parse_interval(text: &str) -> Result<u32, String> {
    let seconds = when::seconds(text).ok().filter(|seconds| (1..=3_600).contains(seconds));
    seconds.ok_or_else(|| "use a time from 1s to 1h".to_owned())
}

/// The cluster at one moment.
#[derive(Clone, Debug, Default)]
struct ClusterSample {
    cluster: v1::Cluster,
    hosts: Vec<Value>,
    vms: Vec<Value>,
    operations: Vec<Value>,
}

async fn sample(session: &Session) -> Result<ClusterSample> {
    fn values<T: Serialize>(rows: &[T]) -> Result<Vec<Value>> {
        Ok(rows.iter().map(serde_json::to_value).collect::<Result<_, _>>()?)
    }
    // Stale reads, so that the view needs no quorum.
    let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
    let page = v1::Page { page_size: 1_000, ..Default::default() };
    // There may be many finished operations: the newest page is enough.
    let newest = v1::Page { order_by: "created_at desc".to_owned(), ..page.clone() };
    let status = v1::GetClusterRequest { freshness };
    let cluster = call!(session, ClustersClient, get_cluster, status);
    let hosts = v1::ListHostsRequest { page: Some(page.clone()), freshness };
    let vms = v1::ListVmsRequest {
        project: "-".to_owned(),
        page: Some(page),
        freshness,
        omit_secrets: true,
        ..Default::default()
    };
    let operations = v1::ListOperationsRequest { page: Some(newest), freshness };
    let operations = call!(session, OperationsClient, list_operations, operations);
    Ok(ClusterSample {
        cluster: cluster.await?,
        // A project's credential may not list hosts.
        hosts: match session.own_project {
            Some(_) => Vec::new(),
            None => values(&all_pages!(session, HostsClient, list_hosts, hosts, hosts).0)?,
        },
        vms: values(&all_pages!(session, VmsClient, list_vms, vms, vms).0)?,
        operations: values(&operations.await?.operations)?,
    })
}

pub(crate) async fn run(session: &Session, top: Top) -> Result<()> {
    let mut screen = Screen::new(top.view, top.filter);
    if let Some(columns) = top.once {
        screen.set_sample(sample(session).await);
        println!("{}", screen.text(columns));
        return Ok(());
    }
    ensure!(
        std::io::stdout().is_terminal(),
        "this needs a terminal; `novacron top --once 120` prints one screen"
    );
    let interval = Duration::from_secs(top.interval.into());
    let mut terminal = ratatui::try_init()?;
    let result = event_loop(session, &mut terminal, &mut screen, interval).await;
    ratatui::restore();
    result
}

async fn event_loop(
    session: &Session,
    terminal: &mut ratatui::DefaultTerminal,
    screen: &mut Screen,
    interval: Duration,
) -> Result<()> {
    // Read keys in a thread, so that they work while the cluster does not respond.
    let (keys, mut pressed) = mpsc::channel(16);
    std::thread::spawn(move || {
        while let Ok(event) = event::read() {
            if keys.blocking_send(event).is_err() {
                return;
            }
        }
    });
    let sample_after = async |delay| {
        tokio::time::sleep(delay).await;
        sample(session).await
    };
    let mut sampling = Box::pin(sample_after(Duration::ZERO));
    loop {
        terminal.draw(|frame| screen.draw(frame))?;
        tokio::select! {
            latest = &mut sampling => {
                screen.set_sample(latest);
                sampling = Box::pin(sample_after(interval));
            }
            event = pressed.recv() => {
                let event = event.context("the terminal was closed")?;
                if let Event::Key(key) = event
                    && key.kind == KeyEventKind::Press
                    && screen.handle_key(key)
                {
                    return Ok(());
                }
            }
        }
    }
}

impl Screen {
    /// Handles a key. Returns whether to quit.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
    fn handle_key(&mut self, key: KeyEvent) -> bool {
        if key.modifiers.contains(KeyModifiers::CONTROL) && key.code == KeyCode::Char('c') {
            return true;
        }
        if self.is_typing {
            match key.code {
                KeyCode::Enter => self.is_typing = false,
                KeyCode::Esc => {
                    self.is_typing = false;
                    self.filter.clear();
                }
                KeyCode::Backspace => drop(self.filter.pop()),
                KeyCode::Char(typed) => self.filter.push(typed),
                _ => {}
            }
            return false;
        }
        match key.code {
            KeyCode::Char('q') | KeyCode::Esc => return true,
            KeyCode::Char('1') => self.switch_to(View::Vms),
            KeyCode::Char('2') => self.switch_to(View::Hosts),
            KeyCode::Char('3') => self.switch_to(View::Operations),
            KeyCode::Char('4') => self.switch_to(View::Nodes),
            KeyCode::Tab => self.switch_to(self.view.next()),
            KeyCode::Char('s') | KeyCode::Right => self.sort_by_next(),
            KeyCode::Char('r') => self.reversed = !self.reversed,
            KeyCode::Char('/') => self.is_typing = true,
            KeyCode::Down | KeyCode::Char('j') => self.scroll(1),
            KeyCode::Up | KeyCode::Char('k') => self.scroll(-1),
            KeyCode::PageDown => self.scroll(20),
            KeyCode::PageUp => self.scroll(-20),
            KeyCode::Home => self.first_row = 0,
            _ => {}
        }
        false
    }
}
