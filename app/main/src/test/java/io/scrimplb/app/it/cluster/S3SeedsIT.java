package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.gaul.s3proxy.AccessGrant;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The jar holds only parts of the AWS SDK. Those parts suffice for every source of credentials. */
@Tag(Part.SCENARIOS)
class S3SeedsIT {
    private static final String ACCESS = "AKIDEXAMPLE";
    private static final String SECRET = "theSecretKey";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"environment", "profile", "container", "instance"})
    void aLoadBalancerPublishesItsAddress(String source) throws Exception {
        BlobStore objects = new TransientNio2BlobStore();
        objects.createContainer("seeds");
        S3Proxy store = S3Proxy.builder()
                .blobStore(objects)
                .endpoint(URI.create("http://127.0.0.1:0"))
                .awsAuthentication(AuthenticationType.AWS_V4, ACCESS, SECRET)
                .ignoreUnknownHeaders(true)
                .build();
        store.setBlobStoreLocator((identity, bucket, key) -> new AccessGrant(SECRET, objects));
        store.start();
        rig.<AutoCloseable>closing(store::stop);
        String roles = roleService(
                200,
                "{\"AccessKeyId\":\"" + ACCESS + "\",\"SecretAccessKey\":\"" + SECRET
                        + "\",\"Token\":\"T\",\"Expiration\":\"2099-01-01T00:00:00Z\"}");
        Rig.Launch launch = balancer(store.getPort());
        switch (source) {
            case "environment" ->
                launch.environment("AWS_ACCESS_KEY_ID", ACCESS).environment("AWS_SECRET_ACCESS_KEY", SECRET);
            case "profile" ->
                Files.writeString(
                        directory.resolve("credentials"),
                        "[default]\naws_access_key_id=" + ACCESS + "\naws_secret_access_key=" + SECRET + "\n");
            case "container" -> launch.environment("AWS_CONTAINER_CREDENTIALS_FULL_URI", roles + "/role");
            default -> launch.environment("AWS_EC2_METADATA_SERVICE_ENDPOINT", roles);
        }

        launch.start().awaitLog(line -> line.matches(".*published .* at s3://seeds/scrimplb"), "it has published");

        assertThat(objects.blobExists("seeds", "scrimplb")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 403})
    void aFailureIsLoggedWithoutASecret(int status) throws Exception {
        Files.writeString(directory.resolve("credentials"), "[default]\n" + SECRET + "+=\n");
        Scrimp balancer = balancer(1)
                .environment("AWS_EC2_METADATA_SERVICE_ENDPOINT", roleService(status, "{\"SecretAccessKey\":" + SECRET))
                .start();

        balancer.awaitLog("no credentials for s3://seeds/scrimplb: set AWS_ACCESS_KEY_ID");

        assertThat(balancer.stderr()).noneMatch(line -> line.contains(SECRET));
    }

    /** Starts a service that plays both the container endpoint and the instance metadata, and returns its URL. */
    private String roleService(int status, String document) throws Exception {
        LocalHttp service = rig.closing(new LocalHttp(exchange -> {
            boolean isRole = exchange.getRequestURI().getPath().endsWith("/role");
            LocalHttp.text(exchange, isRole ? status : 200, isRole ? document : "role");
        }));
        return service.url().toString();
    }

    private Rig.Launch balancer(int storePort) throws Exception {
        ObjectNode config = new Site(rig, directory).member(0);
        config.put("open-cluster", true)
                .put("provider", "s3")
                .putObject("provider-config")
                .put("bucket", "seeds")
                .put("endpoint", "http://127.0.0.1:" + storePort);
        Path file = Files.writeString(directory.resolve("lb.json"), config.toString());
        return rig.scrimp("lb", "-c", file.toString())
                .environment("AWS_CONFIG_FILE", directory.resolve("config").toString())
                .environment(
                        "AWS_SHARED_CREDENTIALS_FILE",
                        directory.resolve("credentials").toString());
    }
}
