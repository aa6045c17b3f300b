//! A TCP proxy that simulates a network fault between two gateways, or between a gateway and the cloud.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Concurrent connections of one proxy.
const CONNECTIONS_MAX: usize = 64;

/// Forwards connections to one target until it is cut.
#[derive(Clone)]
pub struct TcpProxy {
    pub address: SocketAddr,
    up: Arc<watch::Sender<bool>>,
}

impl TcpProxy {
    /// Listens on a free loopback port and forwards all connections to `target`.
    pub async fn open(target: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let up = Arc::new(watch::Sender::new(true));
        let up_tx = up.clone();
        let permits = Arc::new(tokio::sync::Semaphore::new(CONNECTIONS_MAX));
        tokio::spawn(async move {
            loop {
                let Ok((client, _)) = listener.accept().await else { return };
                let Ok(permit) = permits.clone().try_acquire_owned() else { continue };
                let mut up = up_tx.subscribe();
                tokio::spawn(async move {
                    if *up.borrow_and_update() {
                        tokio::select! {
                            _ = forward(client, target) => {}
                            _ = up.wait_for(|up| !up) => {}
                        }
                    }
                    drop(permit);
                });
            }
        });
        Ok(Self { address, up })
    }

    /// Closes all connections, and each new one at once.
    pub fn cut(&self) {
        self.up.send_replace(false);
    }

    /// Forwards new connections again.
    pub fn restore(&self) {
        self.up.send_replace(true);
    }

    pub fn is_up(&self) -> bool {
        *self.up.borrow()
    }
}

async fn forward(mut client: TcpStream, target: SocketAddr) -> io::Result<()> {
    let mut server = TcpStream::connect(target).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut client, &mut server).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    #[tokio::test]
    async fn cut_proxy_closes_connections_until_it_is_restored() -> io::Result<()> {
        let echo = TcpListener::bind("127.0.0.1:0").await?;
        let target = echo.local_addr()?;
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = echo.accept().await {
                tokio::spawn(async move {
                    let (mut read, mut write) = stream.split();
                    let _ = tokio::io::copy(&mut read, &mut write).await;
                });
            }
        });
        let proxy = TcpProxy::open(target).await?;
        let mut first = TcpStream::connect(proxy.address).await?;
        first.write_all(b"one").await?;
        let mut reply = [0; 3];
        first.read_exact(&mut reply).await?;
        assert_eq!(&reply, b"one");
        proxy.cut();
        assert!(first.read_exact(&mut reply).await.is_err(), "existing connections are closed");
        let mut refused = TcpStream::connect(proxy.address).await?;
        let _ = refused.write_all(b"two").await;
        assert!(refused.read_exact(&mut reply).await.is_err(), "new connections are closed");
        proxy.restore();
        let mut again = TcpStream::connect(proxy.address).await?;
        again.write_all(b"six").await?;
        again.read_exact(&mut reply).await?;
        assert_eq!(&reply, b"six");
        Ok(())
    }
}
