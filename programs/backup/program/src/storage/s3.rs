//! A store in an S3 bucket.

pub(super) mod history;
mod object_lock;
pub(super) mod past;
mod transport;

use std::{error::Error, ops::Range, time::Duration};

use backup_job::StoreSecret;
use bytes::Bytes;
use futures_util::TryStreamExt;
use opendal::{ErrorKind, HttpTransporter, OperationContext, Operator, services};
use reqwest::{Certificate, redirect};
use tokio::runtime::Runtime;

use self::{
    object_lock::SignedClient,
    transport::{TRAFFIC, Transport},
};
use super::{Attempt, CONNECT_TIMEOUT, Entry, Fault, Files, PACKS, runtime};
use crate::{
    failure::{Result, permanent},
    node,
};

/// The kernel closes a connection whose peer acknowledges nothing for this long.
const PEER_TIMEOUT: Duration = Duration::from_secs(60);
/// Texts with which MinIO, Ceph and Backblaze B2 report a full disk or quota.
const FULL: [&str; 4] =
    ["XMinioStorageFull", "QuotaExceeded", "InsufficientCapacity", "storage cap exceeded"];
/// Texts that identify permanent errors, each with its remedy.
const REMEDIES: [(&str, &str); 5] = [
    ("RequestTimeTooSkewed", "correct the clock of this machine or of the server"),
    ("NoSuchBucket", "create the bucket"),
    ("invalid peer certificate", "give the store the certificate of the server's CA"),
    ("PermanentRedirect", "give the store the bucket's region"),
    ("AuthorizationHeaderMalformed", "give the store the bucket's region"),
];

pub(super) struct S3 {
    operator: Operator,
    signed: SignedClient,
    runtime: Runtime,
}

impl S3 {
    pub(super) fn new(
        endpoint: &str,
        bucket: &str,
        prefix: &str,
        secret: &StoreSecret,
    ) -> Result<S3> {
        let region = if secret.region.is_empty() { "us-east-1" } else { &secret.region };
        let service = services::S3::default()
            .endpoint(&escaped(endpoint, bucket))
            .bucket(bucket)
            .root(&format!("/{prefix}"))
            .region(region)
            .access_key_id(&secret.access_key_id)
            .secret_access_key(&secret.secret_access_key)
            .disable_config_load()
            .disable_ec2_metadata()
            // Buckets with Object Lock refuse uploads without a checksum.
            .checksum_algorithm("md5");

        let client = client(&secret.ca_pem)?;
        let transport = HttpTransporter::new(Transport(client.clone()));
        let operator = Operator::new(service)
            .map_err(|error| permanent(format!("cannot use {endpoint}: {}", error.message())))?
            .with_context(OperationContext::new().with_http_transport(transport));

        let signed = SignedClient::new(
            client,
            format!("{}/{bucket}", regional(endpoint, region)),
            prefix,
            region,
            secret,
        );
        Ok(S3 { operator, signed, runtime: runtime()? })
    }

    fn request<T>(&self, call: impl Future<Output = opendal::Result<T>>) -> Attempt<T> {
        self.runtime.block_on(TRAFFIC.with(Clone::clone).watch(async { Ok(call.await?) }))
    }
}

/// opendal removes the bucket's name from the front of the host, so it would send the requests for
/// `backups.example.com/backups` to `example.com`. It does not recognize an escaped dot.
fn escaped(endpoint: &str, bucket: &str) -> String {
    endpoint.replace(&format!("//{bucket}."), &format!("//{bucket}%2E"))
}

/// Replaces the global endpoint of AWS by that of the region, as opendal does.
fn regional(endpoint: &str, region: &str) -> String {
    match endpoint {
        "https://s3.amazonaws.com" => format!("https://s3.{region}.amazonaws.com"),
        other => other.to_owned(),
    }
}

fn client(ca_pem: &str) -> Result<reqwest::Client> {
    plumbing::tls::install_provider();
    let certificates = Certificate::from_pem_bundle(ca_pem.as_bytes()).unwrap_or_default();
    if certificates.is_empty() && !ca_pem.is_empty() {
        return Err(permanent("the store's ca_pem must be certificates in PEM format"));
    }
    reqwest::Client::builder()
        .tls_certs_merge(certificates)
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_keepalive(PEER_TIMEOUT / 4)
        .tcp_user_timeout(PEER_TIMEOUT)
        .redirect(redirect::Policy::none())
        .build()
        .map_err(|error| permanent(format!("cannot set up TLS: {error}{}", causes(&error))))
}

fn causes(error: &dyn Error) -> String {
    std::iter::successors(error.source(), |&cause| cause.source())
        .map(|cause| format!(": {cause}"))
        .collect()
}

impl From<opendal::Error> for Fault {
    fn from(error: opendal::Error) -> Fault {
        let message = Some(error.message()).filter(|message| !message.is_empty());
        let reason = format!("{}{}", message.unwrap_or(error.kind().into_static()), causes(&error));
        if let Some((_, remedy)) = REMEDIES.iter().find(|(text, _)| reason.contains(text)) {
            Fault::Refused(format!("{reason}; {remedy}"))
        } else if FULL.iter().any(|text| reason.contains(text)) {
            Fault::Full(reason)
        } else if error.kind() == ErrorKind::NotFound {
            Fault::NotFound
        } else if error.kind() == ErrorKind::PermissionDenied {
            Fault::Refused(format!("{reason}; check the access key and its permissions"))
        } else if error.is_temporary() {
            Fault::Temporary(reason)
        } else {
            Fault::Unavailable(reason)
        }
    }
}

impl Files for S3 {
    fn list(&self, directory: &str) -> Attempt<Vec<Entry>> {
        let prefix = format!("{directory}/");
        let lister = self.operator.lister_with(&prefix).recursive(directory == PACKS);
        let mut lister = self.request(lister.into_future())?;
        let mut entries = Vec::new();
        while let Some(entry) = self.request(lister.try_next())? {
            let is_file = entry.metadata().is_file();
            // A recursive list has the files of the subdirectories already.
            if is_file || (entry.path() != prefix && directory != PACKS) {
                let size = is_file.then(|| entry.metadata().content_length());
                entries.push(Entry { path: entry.path().trim_end_matches('/').into(), size });
            }
            node::note_activity();
        }
        Ok(entries)
    }

    fn size(&self, path: &str) -> Attempt<u64> {
        // The response to HEAD has no body, so its errors have no reason.
        match self.request(self.operator.stat(path)) {
            Ok(metadata) => Ok(metadata.content_length()),
            Err(Fault::Unavailable(_) | Fault::Refused(_)) => {
                Ok(self.read(path, None)?.len() as u64)
            }
            Err(fault) => Err(fault),
        }
    }

    fn read(&self, path: &str, range: Option<Range<u64>>) -> Attempt<Bytes> {
        let Some(range) = range else {
            return Ok(self.request(self.operator.read(path))?.to_bytes());
        };
        let read = self.operator.read_with(path).range(range.clone());
        match self.request(read.into_future()) {
            Ok(content) => Ok(content.to_bytes()),
            // opendal reports a file that ends too early like a broken connection.
            Err(Fault::Temporary(_) | Fault::Unavailable(_)) if self.size(path)? < range.end => {
                Ok(Bytes::new())
            }
            Err(fault) => Err(fault),
        }
    }

    fn write(&self, path: &str, content: &Bytes) -> Attempt<()> {
        self.request(self.operator.write(path, content.clone())).map(drop)
    }

    fn remove(&self, path: &str) -> Attempt<()> {
        self.request(self.operator.delete(path))
    }

    fn create_directory(&self, _: &str) -> Attempt<()> {
        Ok(())
    }

    fn free_bytes(&self) -> Option<u64> {
        None
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_escaped_endpoint_has_the_same_host() {
        let endpoint = super::escaped("https://backups.example.com", "backups");
        assert!(!endpoint.contains("//backups."));
        assert_eq!(reqwest::Url::parse(&endpoint).unwrap().host_str(), Some("backups.example.com"));
    }
}
