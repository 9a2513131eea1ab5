//! Keeps the cookies of several clusters apart. A browser sends a host's cookies to all of its ports, so one proxy
//! receives the sessions of all others on 127.0.0.1.

use domain::id::Digest;
use http::{
    HeaderMap, HeaderValue,
    header::{COOKIE, SET_COOKIE},
};

/// The suffix that one cluster's cookies have in the browser.
pub(super) struct CookieSuffix(String);

impl CookieSuffix {
    /// Derives it from the CA, because a cluster can claim another's id or name, but not its CA.
    pub(super) fn new(ca_pem: &str) -> CookieSuffix {
        const DIGITS: usize = 32;
        CookieSuffix(format!(".{}", &Digest::of(&[ca_pem.as_bytes()]).to_string()[..DIGITS]))
    }

    /// Leaves only this cluster's cookies in a request, under the names that its nodes know.
    pub(super) fn remove(&self, headers: &mut HeaderMap) {
        let values = headers.get_all(COOKIE).iter().flat_map(HeaderValue::to_str);
        let own = values.flat_map(|value| value.split(';')).filter_map(|cookie| {
            let (name, value) = cookie.trim().split_once('=')?;
            Some(format!("{}={value}", name.strip_suffix(&self.0)?))
        });
        let own = own.collect::<Vec<_>>().join("; ");
        headers.remove(COOKIE);
        if let Some(own) = HeaderValue::try_from(own).ok().filter(|own| !own.is_empty()) {
            headers.insert(COOKIE, own);
        }
    }

    /// Renames the cookies that a response sets.
    pub(super) fn add(&self, headers: &mut HeaderMap) {
        let values = headers.get_all(SET_COOKIE).iter().flat_map(HeaderValue::to_str);
        let cookies = values.filter_map(|value| value.split_once('='));
        let renamed: Vec<_> =
            cookies.map(|(name, rest)| format!("{name}{}={rest}", self.0)).collect();
        headers.remove(SET_COOKIE);
        for cookie in renamed.into_iter().flat_map(HeaderValue::try_from) {
            headers.append(SET_COOKIE, cookie);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the cookie that a browser stores from this cluster's response.
    fn stored(cluster: &CookieSuffix, set_cookie: &str) -> String {
        let mut headers = HeaderMap::from_iter([(SET_COOKIE, set_cookie.parse().unwrap())]);
        cluster.add(&mut headers);
        headers[SET_COOKIE].to_str().unwrap().split(';').next().unwrap().to_owned()
    }

    #[test]
    fn cluster_receives_only_its_own_cookies() {
        let [ber, muc, ham] = ["ber", "muc", "ham"].map(CookieSuffix::new);
        let browser = [
            stored(&ber, "session=b; Path=/"),
            stored(&ber, "state=x=="),
            stored(&muc, "session=m"),
            stored(&muc, &format!("session{}=forged", ber.0)),
            "session=of-another-program".to_owned(),
        ];
        for (cluster, expected) in [
            (&ber, Some("session=b; state=x==".to_owned())),
            (&muc, Some(format!("session=m; session{}=forged", ber.0))),
            (&ham, None),
        ] {
            let mut headers = HeaderMap::from_iter([(COOKIE, browser.join("; ").parse().unwrap())]);
            cluster.remove(&mut headers);
            assert_eq!(headers.get(COOKIE).map(|it| it.to_str().unwrap().to_owned()), expected);
        }
    }
}
