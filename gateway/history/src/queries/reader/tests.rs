use super::*;
use crate::queries::rows::DecisionFilter;
use futures::FutureExt;

#[tokio::test]
async fn long_queries_leave_the_connections_of_quick_ones_free() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("history.db");
    let _writer = schema::open_for_writing(&path).unwrap();
    let reader = Reader::new(path, watch::channel(0).1, Arc::default(), Arc::new(|| {}));
    let occupy = |lane: Lane| reader.inner.permits[lane as usize].try_acquire_many(CONNECTIONS_MAX as u32).unwrap();
    let (text, all, since) = (|| Some("anna".to_owned()), AuditFilter::default, Timestamp(0));
    let read = async |filter: AuditFilter| {
        reader.audit(filter.clone()).await.unwrap();
        reader.audit_and_total(filter.clone()).await.unwrap();
        reader.audit_count(filter).await.unwrap();
    };
    let long = async {
        let _occupied = occupy(Lane::Quick);
        for filter in [
            AuditFilter { actor: text(), ..all() },
            AuditFilter { action: text(), ..all() },
            AuditFilter { person: text(), ..all() },
            AuditFilter { device: text(), ..all() },
            AuditFilter { site: text(), ..all() },
            AuditFilter { search: text(), ..all() },
            AuditFilter { terms: vec![vec!["anna".into()]], ..all() },
            AuditFilter { building: Some(("hq".into(), Vec::new())), ..all() },
        ] {
            read(filter).await;
        }
        reader.fold_period((since, since), &[], None, (), |(), _| {}).await.unwrap();
        reader.last_admissions(Vec::new(), Vec::new(), since).await.unwrap();
        reader.policy_decisions(since).await.unwrap();
        reader.replay_policies(Vec::new(), Vec::new(), since).await.unwrap();
        reader.verify(GroupId::mesh()).await.unwrap();
    };
    let quick = async {
        let _occupied = occupy(Lane::Long);
        read(all()).await;
        read(AuditFilter { subject: text(), action: text(), ..all() }).await;
        read(AuditFilter { decisions: Some(DecisionFilter::default()), ..all() }).await;
        reader.gaps(GroupId::mesh()).await.unwrap();
    };
    tokio::time::timeout(std::time::Duration::from_secs(60), long.then(|()| quick)).await.expect("no query waits for the other lane");
}
