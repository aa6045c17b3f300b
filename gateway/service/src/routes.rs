//! Connects the endpoints of the API with their handlers. The compiler checks that a handler takes and returns the types of its endpoint.

use axum::Router;
use axum::extract::{FromRequestParts, Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodFilter, on};
use futures::future::BoxFuture;
use spalla_api::content::Reply;
use spalla_api::{ApiError, Declaration, Endpoint};
use std::sync::Arc;

/// `S`: what all handlers share.
pub struct Routes<S> {
    router: Router<S>,
    served: Vec<&'static Declaration>,
}

/// `async fn(S, E)` or `async fn(S, X, E)`, which returns `Result<E::Response, ApiError>`. `X` is an extractor, or a tuple of them.
pub trait Handler<S, X, E: Endpoint>: Send + Sync + 'static {
    fn handle(self: Arc<Self>, state: S, request: Request) -> BoxFuture<'static, Result<Response, Response>>;
}

impl<S, E, F, R> Handler<S, (), E> for F
where
    S: Send + 'static,
    E: Endpoint,
    F: Fn(S, E) -> R + Send + Sync + 'static,
    R: Future<Output = Result<E::Response, ApiError>> + Send,
{
    fn handle(self: Arc<Self>, state: S, request: Request) -> BoxFuture<'static, Result<Response, Response>> {
        Box::pin(async move { self(state, E::from_request(request).await?).await.map(Reply::respond).map_err(IntoResponse::into_response) })
    }
}

impl<S, X, E, F, R> Handler<S, (X,), E> for F
where
    S: Send + Sync + 'static,
    X: FromRequestParts<S> + Send,
    E: Endpoint,
    F: Fn(S, X, E) -> R + Send + Sync + 'static,
    R: Future<Output = Result<E::Response, ApiError>> + Send,
{
    fn handle(self: Arc<Self>, state: S, request: Request) -> BoxFuture<'static, Result<Response, Response>> {
        Box::pin(async move {
            let (mut parts, body) = request.into_parts();
            let extracted = X::from_request_parts(&mut parts, &state).await.map_err(IntoResponse::into_response)?;
            let call = E::from_request(Request::from_parts(parts, body)).await?;
            self(state, extracted, call).await.map(Reply::respond).map_err(IntoResponse::into_response)
        })
    }
}

type ErasedHandler<S> = Arc<dyn Fn(S, Request) -> BoxFuture<'static, Result<Response, Response>> + Send + Sync>;

impl<S: Clone + Send + Sync + 'static> Default for Routes<S> {
    fn default() -> Self {
        Self { router: Router::new(), served: Vec::new() }
    }
}

impl<S: Clone + Send + Sync + 'static> Routes<S> {
    /// Serves the endpoint that is the last argument of `handler`.
    pub fn serve<X, E: Endpoint>(self, handler: impl Handler<S, X, E>) -> Self {
        let handler = Arc::new(handler);
        self.serve_erased(E::DECLARATION, Arc::new(move |state, request| handler.clone().handle(state, request)))
    }

    /// Not generic over the endpoint, so that the code of the framework is compiled once.
    fn serve_erased(mut self, endpoint: &'static Declaration, handler: ErasedHandler<S>) -> Self {
        let method = MethodFilter::try_from(endpoint.method.clone()).expect("a standard method");
        self.router = self.router.route(endpoint.path, on(method, move |State(state): State<S>, request: Request| handler(state, request)));
        self.served.push(endpoint);
        self
    }

    pub fn merge(mut self, other: Self) -> Self {
        self.served.extend(other.served);
        Self { router: self.router.merge(other.router), served: self.served }
    }

    pub fn served(&self) -> &[&'static Declaration] {
        &self.served
    }

    pub fn into_router(self) -> Router<S> {
        self.router
    }
}
