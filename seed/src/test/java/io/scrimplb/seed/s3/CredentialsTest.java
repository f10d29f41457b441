package io.scrimplb.seed.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.address.MetadataService;
import io.scrimplb.seed.s3.CredentialsChain.Credentials;
import io.scrimplb.testing.LocalHttp;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.identity.spi.AwsSessionCredentialsIdentity;

/** The AWS SDK reads the real environment, so each lookup runs in a process of its own. */
final class CredentialsTest {
    private static final String ROLES = "iam/security-credentials/";
    private static final String ADVICE = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";

    @TempDir
    Path home;

    private final Map<String, String> variables = new HashMap<>();

    /** Prints the result of a lookup for each argument, or with the argument "seeds" the error of a provider. */
    static final class Lookup {
        public static void main(String[] steps) {
            CredentialsChain chain = new CredentialsChain();
            for (String step : steps) {
                try {
                    if (step.equals("seeds")) {
                        var config = JsonNodeFactory.instance.objectNode();
                        config.put("bucket", "seeds").put("endpoint", "http://127.0.0.1:1");
                        S3SeedProvider.create(new ProviderConfig("s3", config)).seeds();
                    }
                    Credentials found = chain.find();
                    String token = found.identity() instanceof AwsSessionCredentialsIdentity session
                            ? session.sessionToken()
                            : "-";
                    System.out.printf(
                            "%s %s %s from %s%n",
                            found.identity().accessKeyId(), found.identity().secretAccessKey(), token, found.from());
                    assertThat(found.toString()).doesNotContain("SECRET", "SESSION");
                } catch (Exception e) {
                    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                        System.out.println(cause instanceof SeedException ? cause.getMessage() : cause);
                    }
                }
            }
        }
    }

    private List<String> run(String... steps) throws Exception {
        variables.putIfAbsent("HOME", home.toString());
        variables.putIfAbsent("AWS_EC2_METADATA_DISABLED", "true");
        Path output = home.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Lookup.class.getName())
                .redirectOutput(output.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.command().addAll(List.of(steps));
        builder.environment().clear();
        builder.environment().putAll(variables);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }

        return Files.readAllLines(output);
    }

    private String find() throws Exception {
        return String.join("\n", run("once"));
    }

    private void useMetadataAt(Object url) {
        variables.putAll(Map.of("AWS_EC2_METADATA_SERVICE_ENDPOINT", url + "/", "AWS_EC2_METADATA_DISABLED", "false"));
    }

    private static String document(String key, long validSeconds) {
        return "{\"AccessKeyId\":\"" + key + "\",\"SecretAccessKey\":\"SECRET\",\"Token\":\"SESSION\",\"Expiration\":\""
                + Instant.ofEpochSecond(Instant.now().getEpochSecond() + validSeconds) + "\"}";
    }

    @Test
    void theEnvironmentComesFirst() throws Exception {
        variables.putAll(Map.of("AWS_ACCESS_KEY_ID", "A", "AWS_SECRET_ACCESS_KEY", "SECRET"));
        variables.putAll(Map.of("AWS_SESSION_TOKEN", "SESSION", "AWS_PROFILE", "nope"));
        assertThat(find()).isEqualTo("A SECRET SESSION from the environment");
    }

    @Test
    void anAccessKeyWithoutASecretKeyIsAnError() throws Exception {
        variables.put("AWS_ACCESS_KEY_ID", "A");
        assertThat(find()).isEqualTo("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither");
    }

    @Test
    void profilesComeFromBothFilesAndTheSecretsFileWins() throws Exception {
        Files.createDirectories(home.resolve(".aws"));
        Files.writeString(
                home.resolve(".aws/config"),
                "[default]\nregion = x\n[profile  dev]\naws_access_key_id=OLD\naws_secret_access_key=S2\n");
        Files.writeString(
                home.resolve(".aws/credentials"),
                "# mine\n[default]\naws_access_key_id = D\naws_secret_access_key = a=b/c+\n\n[dev]\naws_access_key_id = NEW\n");
        assertThat(find()).isEqualTo("D a=b/c+ - from profile default");
        variables.put("AWS_PROFILE", "dev");
        assertThat(find()).isEqualTo("NEW S2 - from profile dev");
        variables.put("AWS_PROFILE", "nope");
        assertThat(find()).contains("AWS_PROFILE is nope");
    }

    @Test
    void aProfileWithSingleSignOnOrACommandIsRefused() throws Exception {
        Path config = Files.writeString(
                home.resolve("c"), "[profile sso]\nsso_session = x\n[profile run]\ncredential_process = true\n");
        variables.putAll(Map.of("AWS_CONFIG_FILE", config.toString(), "AWS_PROFILE", "sso"));
        assertThat(find()).contains("profile sso uses sso_session, which is not supported");
        variables.put("AWS_PROFILE", "run");
        assertThat(find()).contains("profile run uses credential_process, which is not supported");
    }

    @Test
    void aMalformedProfileIsReportedWithoutItsText() throws Exception {
        Path file = Files.writeString(home.resolve("c"), "[default]\naws_secret_access_key SECRET\n");
        variables.put("AWS_SHARED_CREDENTIALS_FILE", file.toString());
        assertThat(find()).contains("profile files cannot be read", "line 2").doesNotContain("SECRET");
    }

    @Test
    void saysWhatToSetWhenNothingIsConfigured() throws Exception {
        assertThat(run("seeds").get(0)).startsWith("no credentials for s3://seeds/scrimplb: " + ADVICE);
    }

    @Test
    void givesUpOnASilentService() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            useMetadataAt("http://127.0.0.1:" + silent.getLocalPort());
            assertThat(find()).contains(ADVICE, "timed out");
            variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:" + silent.getLocalPort());
            assertThat(find()).contains("the container role", "timed out");
        }
    }

    @Test
    void readsAContainerRoleWithItsToken() throws Exception {
        try (LocalHttp agent = new LocalHttp(exchange -> {
            boolean known = "secret".equals(exchange.getRequestHeaders().getFirst("Authorization"));
            LocalHttp.text(exchange, known ? 200 : 401, known ? document("C", 3600) : "");
        })) {
            Path token = Files.writeString(home.resolve("token"), "secret");
            variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.url() + "/role");
            variables.put("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token.toString());
            assertThat(find()).isEqualTo("C SECRET SESSION from the container role");
        }
    }

    @Test
    void readsNoContainerRoleWithoutTlsOverTheNetwork() throws Exception {
        variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://192.0.2.1/");
        assertThat(find()).contains("AWS_CONTAINER_CREDENTIALS_FULL_URI", "invalid host");
    }

    @Test
    void readsAnInstanceRoleWithAMetadataToken() throws Exception {
        try (MetadataService service = new MetadataService()) {
            useMetadataAt(service.http.url());
            service.values.put(ROLES, "lb-role");
            service.values.put(ROLES + "lb-role", document("I", 3600));
            assertThat(find()).isEqualTo("I SECRET SESSION from the instance role");
            service.values.put(ROLES + "lb-role", "{\"SecretAccessKey\":hidden");
            assertThat(find()).contains("the instance role: ").doesNotContain("hidden");
        }
    }

    @Test
    void renewsCredentialsBeforeTheyExpireAndKeepsTheOldOnesIfThatFails() throws Exception {
        AtomicInteger asked = new AtomicInteger();
        try (LocalHttp agent = new LocalHttp(exchange -> {
            int count = asked.incrementAndGet();
            LocalHttp.text(
                    exchange, count > 3 ? 404 : 200, count > 3 ? "" : document("K" + count, count == 2 ? 3600 : 200));
        })) {
            variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.url() + "/role");
            assertThat(run("first", "renewal", "cached"))
                    .extracting(line -> line.substring(0, 2))
                    .containsExactly("K1", "K2", "K2");
            assertThat(run("first", "failed renewal"))
                    .extracting(line -> line.substring(0, 2))
                    .containsExactly("K3", "K3");
            assertThat(asked).hasValue(4);
        }
    }
}
