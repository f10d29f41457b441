package io.scrimplb.seed.s3;

import static io.scrimplb.testing.Patience.NEVER;

import java.lang.reflect.Field;
import java.net.URI;
import org.gaul.s3proxy.AccessGrant;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;
import org.gaul.shaded.org.eclipse.jetty.server.Connector;
import org.gaul.shaded.org.eclipse.jetty.server.Server;
import org.gaul.shaded.org.eclipse.jetty.server.ServerConnector;

/** An S3 server in memory that checks signatures. */
final class S3Server implements AutoCloseable {
    static final String ACCESS = "AKIDEXAMPLE";
    static final String SECRET = "wJalrXUtnFEMI/K7MDENG";
    private final S3Proxy proxy;

    S3Server() throws Exception {
        BlobStore blobs = new TransientNio2BlobStore();
        proxy = S3Proxy.builder()
                .blobStore(blobs)
                .endpoint(URI.create("http://127.0.0.1:0"))
                .awsAuthentication(AuthenticationType.AWS_V4, ACCESS, SECRET)
                .build();
        proxy.setBlobStoreLocator(
                (identity, bucket, key) -> ACCESS.equals(identity) ? new AccessGrant(SECRET, blobs) : null);
        keepIdleConnections();
        proxy.start();
    }

    /** Jetty closes a connection after 30 idle seconds, even if a request is under way. S3Proxy has no such setting. */
    private void keepIdleConnections() throws ReflectiveOperationException {
        Field server = S3Proxy.class.getDeclaredField("server");
        server.setAccessible(true);
        for (Connector connector : ((Server) server.get(proxy)).getConnectors()) {
            ((ServerConnector) connector).setIdleTimeout(NEVER.toMillis());
        }
    }

    String url() {
        return "http://127.0.0.1:" + proxy.getPort();
    }

    @Override
    public void close() throws Exception {
        proxy.stop();
    }
}
