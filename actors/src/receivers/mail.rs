//! Notifications by SMTP.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use domain::{limit::truncate_to, receiver::Receiver, rejected::Violation};
use lettre::{
    AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor,
    address::Envelope,
    message::{
        Mailbox,
        header::{ContentType, HeaderName, HeaderValue},
    },
    transport::smtp::{
        self, AsyncSmtpTransportBuilder,
        authentication::Credentials,
        client::{Certificate, CertificateStore, Tls, TlsParameters},
        extension::ClientId,
        response::Category,
    },
};
use reqwest::Url;
use tokio::net::{UdpSocket, lookup_host};

use super::{Payload, ReceiverSecret, TIMEOUT, http::is_loopback};

/// How much of a server's refusal is shown.
const REASON_BYTES_MAX: usize = 300;

/// A mail server, with the sender and the recipients.
pub struct MailServer {
    transport: AsyncSmtpTransportBuilder,
    host: String,
    port: u16,
    encryption: Encryption,
    from: Mailbox,
    to: Vec<Mailbox>,
}

/// The result of a delivery that has reached at least one recipient.
pub(super) enum Delivered {
    ToAll,
    /// The server has refused other recipients, for this reason.
    ToSome(String),
}

/// No kind falls back to plain text, which an attacker on the way could force.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Encryption {
    StartTls,
    Tls,
    None,
}

impl MailServer {
    pub(super) fn new(row: &Receiver, secret: &ReceiverSecret) -> Result<MailServer, Violation> {
        let (encryption, host, port) = parse_url(&secret.url)?;
        let tls = match encryption {
            Encryption::StartTls => Tls::Required(tls_parameters(&host, &row.ca_pem)?),
            Encryption::Tls => Tls::Wrapper(tls_parameters(&host, &row.ca_pem)?),
            Encryption::None => Tls::None,
        };
        let mut transport =
            AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(&host).port(port).tls(tls);

        match (row.user.is_empty(), secret.credential.is_empty()) {
            (true, true) => {}
            (true, false) => return Err(Violation::new("user", "is required with a password")),
            (false, true) => return Err(Violation::new("password", "is required with a user")),
            (false, false) if encryption == Encryption::None && !is_loopback(&secret.url) => {
                let message = "would send the password unencrypted; use smtp:// or smtps://";
                return Err(Violation::new("url", message));
            }
            (false, false) => {
                transport = transport
                    .credentials(Credentials::new(row.user.clone(), secret.credential.clone()));
            }
        }

        if row.to.is_empty() {
            return Err(Violation::new("to", "is required for mail"));
        }
        Ok(MailServer {
            transport,
            host,
            port,
            encryption,
            from: mailbox("from", &row.from)?,
            to: row.to.iter().map(|text| mailbox("to", text)).collect::<Result<_, _>>()?,
        })
    }

    /// Sends one mail to all recipients. `key` becomes its id, by which mail programs recognise a duplicate.
    pub(super) async fn send(
        &self,
        payload: &Payload,
        key: Option<String>,
    ) -> Result<Delivered, String> {
        let key = key.unwrap_or_else(|| uuid::Uuid::now_v7().to_string());
        // RFC 3834: no out-of-office replies.
        let is_automatic = HeaderName::new_from_ascii_str("Auto-Submitted");
        let mut message = Message::builder()
            .from(self.from.clone())
            .message_id(Some(format!("<{key}@{}>", self.from.email.domain())))
            .subject(payload.mail_subject())
            .raw_header(HeaderValue::new(is_automatic, "auto-generated".to_owned()))
            .header(ContentType::TEXT_PLAIN);
        for recipient in &self.to {
            message = message.to(recipient.clone());
        }
        let message = message.body(payload.mail_text()).map_err(|error| error.to_string())?;

        match tokio::time::timeout(TIMEOUT, self.deliver(message)).await {
            Ok(result) => result,
            Err(_) if self.encryption == Encryption::Tls => {
                Err(format!("the mail server did not respond within {TIMEOUT:?}"))
            }
            Err(_) => Err(format!(
                "the mail server did not respond within {TIMEOUT:?}; if its port expects TLS at once, use smtps://"
            )),
        }
    }

    /// One closed mailbox must not keep the alerts from the other recipients.
    async fn deliver(&self, message: Message) -> Result<Delivered, String> {
        let transport: AsyncSmtpTransport<Tokio1Executor> =
            self.transport.clone().hello_name(self.greeting().await).build();
        let text = message.formatted();

        // The server has taken nothing if it refuses one recipient, and its reply need not say which.
        let Err(error) = transport.send_raw(message.envelope(), &text).await else {
            return Ok(Delivered::ToAll);
        };
        let is_about_mail =
            error.status().is_some_and(|code| code.category == Category::MailSystem);
        if !is_about_mail || self.to.len() == 1 {
            return Err(self.describe(&error));
        }

        let mut refusals = Vec::new();
        for Mailbox { email, .. } in &self.to {
            let envelope = Envelope::new(Some(self.from.email.clone()), vec![email.clone()]);
            let envelope = envelope.map_err(|error| error.to_string())?;
            if let Err(error) = transport.send_raw(&envelope, &text).await {
                refusals.push(format!("{email}: {}", self.describe(&error)));
            }
        }

        let reasons = refusals.join("; ");
        match refusals.len() {
            0 => Ok(Delivered::ToAll),
            count if count == self.to.len() => Err(reasons),
            _ => Ok(Delivered::ToSome(format!("only some recipients got it; not {reasons}"))),
        }
    }

    /// Returns the name for `EHLO`. Strict servers refuse a host name without a domain, which is Debian's default. RFC 5321
    /// then asks for the address.
    async fn greeting(&self) -> ClientId {
        let name = ClientId::default();
        if matches!(&name, ClientId::Domain(name) if name.contains('.')) {
            return name;
        }

        match self.source_address().await {
            Some(IpAddr::V4(address)) => ClientId::Ipv4(address),
            Some(IpAddr::V6(address)) => ClientId::Ipv6(address),
            // The delivery fails too, and says why.
            None => name,
        }
    }

    /// Asks the kernel for this machine's address on the way to the server. It sends no packet.
    async fn source_address(&self) -> Option<IpAddr> {
        for server in lookup_host((self.host.as_str(), self.port)).await.ok()? {
            let any: IpAddr = match server.ip() {
                IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
                IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
            };
            if let Ok(socket) = UdpSocket::bind((any, 0)).await
                && socket.connect(server).await.is_ok()
            {
                return Some(socket.local_addr().ok()?.ip());
            }
        }
        None
    }

    /// Returns an error as one line, with the remedy for the usual mistakes.
    fn describe(&self, error: &smtp::Error) -> String {
        let text = error.to_string();
        let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
        let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");

        // The library has no kinds for these errors.
        let remedy = if line.contains("STARTTLS is not supported") {
            "; for a server without encryption, use smtp+plain://"
        } else if line.contains("invalid peer certificate") {
            "; use the name in the server's certificate, or give the receiver its CA"
        } else if line.contains("corrupt message") && self.encryption == Encryption::Tls {
            "; if its port expects STARTTLS, use smtp://"
        } else {
            ""
        };
        format!("{}{remedy}", truncate_to(&line, REASON_BYTES_MAX))
    }
}

/// Returns the encryption, host and port of a mail server.
fn parse_url(text: &str) -> Result<(Encryption, String, u16), Violation> {
    let invalid = || {
        let forms = "use smtp://HOST[:587] for STARTTLS, smtps://HOST[:465] for TLS, or smtp+plain://HOST[:25]";
        Violation::new("url", forms)
    };
    let url = Url::parse(text).map_err(|_| invalid())?;
    let (encryption, default_port) = match url.scheme() {
        "smtp" => (Encryption::StartTls, 587),
        "smtps" => (Encryption::Tls, 465),
        "smtp+plain" => (Encryption::None, 25),
        _ => return Err(invalid()),
    };
    if !url.username().is_empty() || url.password().is_some() {
        return Err(Violation::new(
            "url",
            "must not have a login; give the user and the password separately",
        ));
    }
    if !matches!(url.path(), "" | "/") || url.query().is_some() {
        return Err(invalid());
    }

    let host = url.host_str().ok_or_else(invalid)?.trim_matches(['[', ']']);
    Ok((encryption, host.to_owned(), url.port().unwrap_or(default_port)))
}

fn tls_parameters(host: &str, ca_pem: &str) -> Result<TlsParameters, Violation> {
    let invalid_ca = |_| Violation::new("ca_pem", "must have certificates in PEM");
    let mut builder = TlsParameters::builder(host.to_owned());
    if !ca_pem.is_empty() {
        let certificates = Certificate::from_pem(ca_pem.as_bytes()).map_err(invalid_ca)?;
        builder =
            builder.certificate_store(CertificateStore::None).add_root_certificate(certificates);
    }

    let field = if ca_pem.is_empty() { "url" } else { "ca_pem" };
    builder
        .build()
        .map_err(|error| Violation::new(field, format!("cannot be used for TLS: {error}")))
}

fn mailbox(field: &str, text: &str) -> Result<Mailbox, Violation> {
    let message = match text {
        "" => "is required for mail".to_owned(),
        _ => format!(
            "{:?} is not a mail address; use one such as ops@example.com",
            truncate_to(text, 64)
        ),
    };
    text.parse().map_err(|_| Violation::new(field, message))
}
