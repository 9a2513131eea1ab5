//! Finds the newest image in glance that matches a filter.

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::{OpenStack, call::Service};
use crate::{ImageFilter, image_filter::matches_pattern};

/// With 200 images on each.
const PAGES_MAX: usize = 50;

#[derive(Deserialize)]
struct Page {
    images: Vec<Map<String, Value>>,
    /// Present if more pages may follow.
    next: Option<String>,
}

/// Any project can share an image of any name. So those of other projects count only if the filter names the owner.
fn is_match(image: &Map<String, Value>, filter: &ImageFilter, project: &str) -> bool {
    let text = |key: &str| image.get(key).and_then(Value::as_str);
    let is_trusted = text("visibility") == Some("public")
        || text("owner") == Some(project)
        || filter.terms.contains_key("owner");
    let architecture = text("hw_architecture").or(text("architecture"));
    let tags = image.get("tags").and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
    let has_term = |(key, pattern): (&String, &String)| match key.as_str() {
        "tag" => tags.iter().filter_map(Value::as_str).any(|tag| matches_pattern(pattern, tag)),
        key => text(key).is_some_and(|value| matches_pattern(pattern, value)),
    };
    is_trusted
        && architecture.is_none_or(|it| matches!(it, "x86_64" | "amd64"))
        && filter.terms.iter().all(has_term)
}

impl OpenStack {
    /// Filters here, since glance has no patterns.
    pub(super) async fn find_newest(&self, filter: &ImageFilter) -> Result<String, DriverError> {
        let project = self.session.token().await?.project.clone();
        let id = |image: &Map<String, Value>| image.get("id")?.as_str().map(str::to_owned);
        let mut marker = String::new();
        for _ in 0..PAGES_MAX {
            let path = format!("/images?status=active&sort=created_at:desc&limit=200{marker}");
            let page: Page = self.session.get("list-images", Service::Image, path).await?;
            let found = page.images.iter().find(|image| is_match(image, filter, &project));
            if let Some(found) = found.and_then(id) {
                return Ok(found);
            }
            match page.images.last().and_then(id).filter(|_| page.next.is_some()) {
                Some(last) => marker = format!("&marker={last}"),
                None => return Err(filter.no_match()),
            }
        }
        Err(DriverError::new(ErrorKind::Protocol, "glance's list of images has too many pages"))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn image_matches_by_properties_if_its_owner_is_trusted() {
        for (terms, changes, expected) in [
            ("name=Debian 13*", json!({}), true),
            ("name=Debian 12*", json!({}), false),
            ("os_distro=debian,tag=gold", json!({}), true),
            ("os_distro=debian,tag=silver", json!({}), false),
            ("os_version=13", json!({}), false),
            ("name=Debian*", json!({ "architecture": "aarch64" }), false),
            ("name=Debian*", json!({ "visibility": "shared" }), false),
            ("name=Debian*,owner=9", json!({ "visibility": "shared" }), true),
            ("name=Debian*", json!({ "visibility": "shared", "owner": "7" }), true),
        ] {
            let image = json!({
                "name": "Debian 13 (June)", "os_distro": "debian", "tags": ["gold"], "owner": "9",
                "visibility": "public",
            });
            let mut image = image.as_object().unwrap().clone();
            image.extend(changes.as_object().unwrap().clone());
            let filter = ImageFilter::parse(&format!("newest:{terms}")).unwrap().unwrap();
            assert_eq!(is_match(&image, &filter, "7"), expected, "{terms} {changes}");
        }
    }
}
