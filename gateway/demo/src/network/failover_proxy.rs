//! One address for all gateways, as a building's DNS name with an address for each gateway: a new connection goes to the first gateway that
//! accepts it.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

const CONNECTIONS_MAX: usize = 256;

/// Returns the address. Runs as long as the process.
pub async fn start(gateways: Vec<SocketAddr>) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let (gateways, permits) = (Arc::new(gateways), Arc::new(Semaphore::new(CONNECTIONS_MAX)));
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (Ok(permit), gateways) = (permits.clone().try_acquire_owned(), gateways.clone()) else { continue };
            tokio::spawn(async move {
                // A connection that ends abnormally concerns only its two ends.
                let _ = forward(client, &gateways).await;
                drop(permit);
            });
        }
    });
    Ok(address)
}

async fn forward(mut client: TcpStream, gateways: &[SocketAddr]) -> io::Result<()> {
    let mut gateway = TcpStream::connect(gateways).await?;
    client.set_nodelay(true)?;
    gateway.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut client, &mut gateway).await?;
    Ok(())
}
