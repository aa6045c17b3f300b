//! Bookmarks, links in mails and forms in open tabs of release 0.2.0 still lead somewhere.

use axum::Router;
use axum::extract::{MatchedPath, Request};
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use reqwest::Method;

/// On each line a route, and its methods.
const ROUTES: &str = include_str!("released_routes.txt");

#[tokio::test]
async fn every_page_and_form_of_the_release_has_a_route() {
    let pages = spalla_ui::router(Router::new(), false).layer(from_fn(name_route));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let base = format!("http://{}", listener.local_addr().expect("an address"));
    tokio::spawn(async move { axum::serve(listener, pages).await });
    let http = reqwest::Client::builder().no_proxy().build().expect("an HTTP client");
    let mut lost = Vec::new();
    for line in ROUTES.lines() {
        let (route, methods) = line.split_once(' ').expect("a route and its methods");
        // No page has this method, so the answer lists those that it has.
        let request = http.request(Method::OPTIONS, format!("{base}{}", route.replace(['{', '}', '*'], "")));
        let response = request.send().await.expect("a response");
        let header = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
        // `/visits/import` must not fall to `/visits/{id}`.
        let is_same_route = header("route").matches('{').count() == route.matches('{').count();
        if !is_same_route || !methods.split(' ').all(|method| header("allow").contains(method)) {
            lost.push(line);
        }
    }
    assert_eq!(lost, Vec::<&str>::new());
}

async fn name_route(request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map(|route| route.as_str().to_owned()).unwrap_or_default();
    let mut response = next.run(request).await;
    response.headers_mut().insert("route", route.parse().expect("a header"));
    response
}
