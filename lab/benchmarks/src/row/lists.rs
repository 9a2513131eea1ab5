//! Row 5: listing VMs, both the first page with a filter and the whole list.

use std::{
    ops::Range,
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use client::{
    Client,
    v1::{self, vms_client::VmsClient},
};

use crate::{
    novacron::NovaCron,
    results::{Results, Target},
    row::writes::{Writer, create},
    test_bed::TestBed,
};

/// Number of times that the first page is requested.
const PAGES: usize = 200;
/// Concurrent clients that create the VMs.
pub(crate) const WRITERS: usize = 64;
/// Longest wait for the operations to end.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(300);

/// Measures the row. The VMs remain for later rows.
pub(crate) async fn measure(bed: &TestBed, results: &mut Results) -> Result<()> {
    let vms = bed.config.vms;
    create_vms(&bed.clients(WRITERS).await?, 0..vms, true).await?;
    bed.ours.wait_until_idle(TIMEOUT).await?;
    let (p95, full_list) = list_times(&bed.ours, vms, bed.config.rounds).await?;
    results.add(5, &format!("first page of {vms} VMs"), "ms, p95", vec![p95], Target::AtMost(5.0));
    results.add(5, &format!("all of {vms} VMs"), "ms", full_list, Target::AtMost(100.0));
    Ok(())
}

/// Returns the p95 latency of a filtered first page of 100 VMs, and the time for the whole list in each round, ms.
pub(crate) async fn list_times(
    ours: &NovaCron,
    vms: usize,
    rounds: usize,
) -> Result<(f64, Vec<f64>)> {
    let client = ours.clients(1).await?.remove(0);
    let mut page_times_ms = Vec::new();
    for _ in 0..PAGES {
        let started = Instant::now();
        let page = v1::Page {
            page_size: 100,
            filter: "labels.turn=0 AND name:listed".to_owned(),
            ..Default::default()
        };
        let response = list(&client, page).await?;
        ensure!(response.vms.len() == 100.min(vms), "a page has {} VMs", response.vms.len());
        page_times_ms.push(started.elapsed().as_secs_f64() * 1_000.0);
    }
    page_times_ms.sort_by(f64::total_cmp);
    let p95 = page_times_ms[page_times_ms.len() * 95 / 100];
    let mut full_list = Vec::new();
    for _ in 0..rounds {
        let started = Instant::now();
        let mut page = v1::Page { page_size: 1_000, ..Default::default() };
        let mut seen = 0;
        loop {
            let response = list(&client, page.clone()).await?;
            seen += response.vms.len();
            page.page_token = response.next_page_token;
            if page.page_token.is_empty() {
                break;
            }
        }
        ensure!(seen >= vms, "the list has {seen} VMs");
        full_list.push(started.elapsed().as_secs_f64() * 1_000.0);
    }
    Ok((p95, full_list))
}

/// Creates the VMs with these numbers, spread over the clients.
pub(crate) async fn create_vms(clients: &[Client], vms: Range<usize>, stopped: bool) -> Result<()> {
    let mut writers = tokio::task::JoinSet::new();
    let step = clients.len();
    for (number, client) in clients.iter().cloned().enumerate() {
        let (writer, vms) = (Writer::unary(client), vms.clone());
        writers.spawn(async move {
            for vm in vms.skip(number).step_by(step) {
                create(&writer, &format!("listed-{vm}"), stopped).await?;
            }
            anyhow::Ok(())
        });
    }
    while let Some(joined) = writers.join_next().await {
        joined??;
    }
    Ok(())
}

pub(crate) async fn list(client: &Client, page: v1::Page) -> Result<v1::ListVmsResponse> {
    let request = v1::ListVmsRequest { page: Some(page), ..Default::default() };
    let call = async |channel, request| {
        VmsClient::new(channel).max_decoding_message_size(64 << 20).list_vms(request).await
    };
    Ok(client.call(request, call).await?)
}
