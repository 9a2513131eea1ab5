//! Adoption of the other cluster's existing VMs. Only their labels change.

use async_trait::async_trait;
use client::{
    Error,
    v1::{self, snapshots_client::SnapshotsClient, volumes_client::VolumesClient},
};
use domain::limit::LABELS_MAX;
use drivers::DriverError;

use super::{PAGE_SIZE, RemoteCluster, failure::CallKind, vm};
use crate::{Adoption, AdoptionInfo, Key};

/// Lists the spec's features that the adopted VM would not show, and the obstacles to adoption.
fn adoption_info(spec: &v1::VmSpec) -> AdoptionInfo {
    let mut lost_features = Vec::new();
    if !spec.disks.is_empty() {
        let count = spec.disks.len();
        lost_features.push(format!(
            "its additional disks ({count}): they stay, are not shown, and are deleted with the VM"
        ));
    }
    let protected = spec.deletion_protection;
    if protected {
        let note = "deletion protection in the other cluster: it stays; remove it there before you delete the VM";
        lost_features.push(note.to_owned());
    }
    let key_label_names = [Key::CLUSTER, Key::VM, Key::FENCE];
    let user_label_count =
        spec.labels.keys().filter(|name| !key_label_names.contains(&name.as_str())).count();
    let labels_max = LABELS_MAX - key_label_names.len();
    let too_many_labels = format!(
        "it has {user_label_count} labels; remove some, so that it has at most {labels_max}"
    );
    let obstacles =
        (user_label_count > labels_max).then_some(too_many_labels).into_iter().collect();
    AdoptionInfo { disk_mib: spec.root_disk_mib, protected, lost_features, obstacles }
}

impl RemoteCluster {
    /// Describes what happens to each of a VM's volumes when the VM is deleted.
    async fn volumes_of(&self, vm: &str) -> Result<Vec<String>, Error> {
        let page =
            v1::Page { page_size: PAGE_SIZE, filter: format!("vm={vm}"), ..Default::default() };
        let request = v1::ListVolumesRequest {
            project: self.project.clone(),
            page: Some(page),
            freshness: None,
        };
        let found = self
            .client()
            .call(request, async |channel, request| {
                VolumesClient::new(channel).list_volumes(request).await
            })
            .await;
        let describe = |volume: v1::Volume| {
            let end = match volume.delete_with_vm {
                true => "it stays, is not shown, and is deleted with the VM",
                false => "it stays after the VM is deleted",
            };
            format!("volume {}: {end}", volume.name)
        };
        Ok(found?.volumes.into_iter().map(describe).collect())
    }

    async fn has_snapshots(&self, vm: &str) -> Result<bool, Error> {
        let page = v1::Page { page_size: 1, ..Default::default() };
        let (project, vm) = (self.project.clone(), vm.to_owned());
        let request = v1::ListSnapshotsRequest {
            project,
            vm,
            page: Some(page),
            omit_secrets: true,
            freshness: None,
        };
        let found = self
            .client()
            .call(request, async |channel, request| {
                SnapshotsClient::new(channel).list_snapshots(request).await
            })
            .await;
        Ok(!found?.snapshots.is_empty())
    }
}

#[async_trait]
impl Adoption for RemoteCluster {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        let vm = self.vm(id).await?;
        let mut adoption_info = adoption_info(&vm.spec.unwrap_or_default());
        match tokio::try_join!(self.volumes_of(&vm.name), self.has_snapshots(&vm.id)) {
            Ok((volumes, has_snapshots)) => {
                adoption_info.lost_features.extend(volumes);
                let snapshots =
                    "its snapshots: they stay, are not shown, and are deleted with the VM";
                adoption_info.lost_features.extend(has_snapshots.then(|| snapshots.to_owned()));
                Ok(adoption_info)
            }
            Err(error) => Err(self.classify(error, CallKind::Read).await),
        }
    }

    /// Writes conditionally on the VM's etag.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let vm = self.vm(id).await?;
        let machine = vm::machine(vm.clone(), false);
        if !key.needs_tagging(&machine.name, machine.key)? {
            return Ok(());
        }
        self.update(vm, |spec| {
            spec.labels.extend(key.tags().map(|(name, value)| (name.to_owned(), value)));
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examination_reports_lost_features_and_obstacles() {
        let check = |spec: v1::VmSpec, lost: &[&str], obstacles: usize| {
            let spec = v1::VmSpec { root_disk_mib: 3072, ..spec };
            let found = adoption_info(&spec);
            assert_eq!((found.disk_mib, found.protected), (3072, spec.deletion_protection));
            assert_eq!((found.lost_features.len(), found.obstacles.len()), (lost.len(), obstacles));
            assert!(
                found.lost_features.iter().zip(lost).all(|(text, has)| text.contains(has)),
                "{found:?}"
            );
        };
        let labels = |count| (0..count).map(|n| (format!("l{n}"), String::new())).collect();
        check(v1::VmSpec::default(), &[], 0);
        let disks = vec![v1::Disk { size_mib: 7 }];
        check(v1::VmSpec { disks, ..Default::default() }, &["disks (1)"], 0);
        check(v1::VmSpec { deletion_protection: true, ..Default::default() }, &["protection"], 0);
        check(v1::VmSpec { labels: labels(LABELS_MAX - 3), ..Default::default() }, &[], 0);
        check(v1::VmSpec { labels: labels(LABELS_MAX - 2), ..Default::default() }, &[], 1);
    }
}
