//! Alerts, alert rules and silences.

mod receivers;

use domain::{
    alert::{Alert, AlertCommand},
    envelope::Command,
    event::RowKey,
    table::Resource,
};
use proto::{convert, v1, v1::alerts_server::Alerts};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{conditional, found, not_found},
    errors,
    list::{LazyRow, page},
};

impl Alerts for Api {
    async fn list_alerts(
        &self,
        request: Request<v1::ListAlertsRequest>,
    ) -> Reply<v1::ListAlertsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let key = |row: &Alert| {
            let project = row.project.as_ref().map(ToString::to_string);
            let project = project.unwrap_or_default();
            // An object that was deleted and recreated may have two alerts with the same name.
            format!("{}/{}/{project}/{}/{:?}", row.rule, row.subject.kind(), row.name, row.subject)
        };
        let mut rows: Vec<_> = view.alerts().map(|row| (key(row), row)).collect();
        rows.sort_by(|one, other| one.0.cmp(&other.0));
        let rows = rows.into_iter().map(|(key, row)| LazyRow::new(key, || view.show_alert(row)));
        let (alerts, next_page_token) = page(message.page, "novacron.v1.Alert", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListAlertsResponse { alerts, next_page_token, revision }))
    }

    async fn acknowledge_alert(&self, request: Request<v1::AcknowledgeAlertRequest>) -> Reply {
        let rule = convert::name("rule", &request.get_ref().rule).map_err(errors::rejected)?;
        self.change(request, |message, view, _| {
            let alert = view.alert(&rule, &view.project(&message.project)?, &message.name)?.key();
            Ok(Command::Alert(AlertCommand::Acknowledge { alert }))
        })
        .await
    }

    async fn test_receivers(
        &self,
        request: Request<v1::TestReceiversRequest>,
    ) -> Reply<v1::TestReceiversResponse> {
        self.send_test_alert(request).await.map(Response::new)
    }

    async fn set_alert_rule(&self, request: Request<v1::SetAlertRuleRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let rule =
                message.rule.clone().ok_or_else(|| convert::invalid("rule", "is required"))?;
            let command = Command::Alert(convert::alert::read_rule(&message.alert_rule, rule)?);
            let row = RowKey::AlertRule(convert::name("alert_rule", &message.alert_rule)?);
            conditional(command, row, (message.etag, message.create_only))
        })
        .await
    }

    async fn get_alert_rule(
        &self,
        request: Request<v1::GetAlertRuleRequest>,
    ) -> Reply<v1::AlertRule> {
        let message = request.into_inner();
        let name_text = &message.alert_rule;
        let name = convert::name("alert_rule", name_text).map_err(errors::rejected)?;
        let view = self.view(message.freshness.as_ref()).await?;
        let rule = view.full_state()?.alert_rules.get(&name);
        let rule = rule.ok_or_else(|| errors::rejected(not_found("alert rule", name_text)))?;
        Ok(Response::new(convert::alert::rule(rule)))
    }

    async fn list_alert_rules(
        &self,
        request: Request<v1::ListAlertRulesRequest>,
    ) -> Reply<v1::ListAlertRulesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.full_state()?.alert_rules.values();
        let rows = rows.map(|row| LazyRow::new(&row.name, || convert::alert::rule(row)));
        let (alert_rules, next_page_token) = page(message.page, "novacron.v1.AlertRule", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListAlertRulesResponse { alert_rules, next_page_token, revision }))
    }

    async fn delete_alert_rule(&self, request: Request<v1::DeleteAlertRuleRequest>) -> Reply {
        let rule =
            convert::name("alert_rule", &request.get_ref().alert_rule).map_err(errors::rejected)?;
        self.change(request, |_, _, _| {
            Ok(Command::Alert(AlertCommand::DeleteRule { rule: rule.clone() }))
        })
        .await
    }

    async fn set_silence(&self, request: Request<v1::SetSilenceRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let silence =
                message.what.clone().ok_or_else(|| convert::invalid("what", "is required"))?;

            // An existing silence that loses its filters has a loss instead.
            let is_new = view.full_state()?.silences.values().all(|row| row.name.as_str() != message.silence);
            if is_new && [&silence.rule, &silence.project, &silence.of].iter().all(|filter| filter.is_empty()) {
                let remedy = "is required without `rule` and `of`; `-` mutes all alerts (on the command line, --all)";
                return Err(convert::invalid("what.project", remedy));
            }

            let command = Command::Alert(convert::alert::read_silence(&message.silence, silence)?);
            let row = RowKey::Silence(convert::name("silence", &message.silence)?);
            conditional(command, row, (message.etag, message.create_only))
        })
        .await
    }

    async fn get_silence(&self, request: Request<v1::GetSilenceRequest>) -> Reply<v1::Silence> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let row = state.silences.values().find(|row| row.name.as_str() == message.silence);
        found(row.map(|row| convert::alert::silence(state, row)), "silence", &message.silence)
    }

    async fn list_silences(
        &self,
        request: Request<v1::ListSilencesRequest>,
    ) -> Reply<v1::ListSilencesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let rows = state.silences.values();
        let rows = rows.map(|row| LazyRow::new(&row.name, || convert::alert::silence(state, row)));
        let (silences, next_page_token) = page(message.page, "novacron.v1.Silence", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListSilencesResponse { silences, next_page_token, revision }))
    }

    async fn delete_silence(&self, request: Request<v1::DeleteSilenceRequest>) -> Reply {
        let silence =
            convert::name("silence", &request.get_ref().silence).map_err(errors::rejected)?;
        self.change(request, |_, _, _| {
            Ok(Command::Alert(AlertCommand::DeleteSilence { silence: silence.clone() }))
        })
        .await
    }
}
