package io.scrimplb.seed.s3;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.seed.Environment;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.address.MetadataService;
import io.scrimplb.seed.s3.CredentialsChain.Credentials;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.identity.spi.AwsSessionCredentialsIdentity;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.utils.SystemSetting;

/**
 * The AWS SDK reads the real environment, but prefers a system property for each of its variables. These tests set
 * both the variables of the chain and those properties.
 */
final class CredentialsTest {
    private static final String ROLES = "iam/security-credentials/";
    private static final String ADVICE = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";
    /** The SDK renews credentials at a random time, but no later than two minutes before they expire. */
    private static final long EXPIRES_SOON_SECONDS = 120;
    /** If that fails, it keeps using them until their last minute, by the real clock. */
    private static final long USABLE_SECONDS = 58;

    @TempDir
    Path home;

    private final Map<String, String> variables = new HashMap<>();
    private final Properties originalProperties =
            (Properties) System.getProperties().clone();

    @BeforeEach
    void hideTheSettingsOfThisMachine() {
        set("AWS_CONFIG_FILE", home.resolve(".aws/config"));
        set("AWS_SHARED_CREDENTIALS_FILE", home.resolve(".aws/credentials"));
        set("AWS_EC2_METADATA_DISABLED", true);
        set("AWS_METADATA_SERVICE_TIMEOUT", NEVER.toSeconds());
    }

    @AfterEach
    void restoreProperties() {
        settings().map(SystemSetting::property).forEach(this::restore);
    }

    private void restore(String property) {
        String original = originalProperties.getProperty(property);
        if (original == null) {
            System.clearProperty(property);
        } else {
            System.setProperty(property, original);
        }
    }

    private static Stream<SystemSetting> settings() {
        return Stream.concat(Stream.of(SdkSystemSetting.values()), Stream.of(ProfileFileSystemSetting.values()));
    }

    private void set(String variable, Object value) {
        variables.put(variable, value.toString());
        System.setProperty(propertyOf(variable), value.toString());
    }

    private static String propertyOf(String variable) {
        return settings()
                .filter(setting -> variable.equals(setting.environmentVariable()))
                .findFirst()
                .orElseThrow()
                .property();
    }

    /** Looks up credentials with a new chain. */
    private String find() {
        return find(new CredentialsChain(variables::get));
    }

    /** Returns the credentials and their source, or the error with all its causes. */
    private static String find(CredentialsChain chain) {
        try {
            Credentials found = chain.find();
            assertThat(found.toString()).doesNotContain("SECRET", "SESSION");
            String token =
                    found.identity() instanceof AwsSessionCredentialsIdentity session ? session.sessionToken() : "-";
            return "%s %s %s from %s"
                    .formatted(found.identity().accessKeyId(), found.identity().secretAccessKey(), token, found.from());
        } catch (SeedException e) {
            return describe(e);
        }
    }

    private static String describe(Throwable failure) {
        String text = failure instanceof SeedException ? failure.getMessage() : failure.toString();
        return failure.getCause() == null ? text : text + "\n" + describe(failure.getCause());
    }

    private void useMetadataAt(String url) {
        set("AWS_EC2_METADATA_SERVICE_ENDPOINT", url + "/");
        set("AWS_EC2_METADATA_DISABLED", false);
    }

    /** The SDK's limit of one second for this source cannot be changed, so it may send a request up to six times. */
    private void useContainerRoleAt(String url) {
        assumeTrue(
                System.getenv().keySet().stream().noneMatch(name -> name.startsWith("AWS_CONTAINER_")),
                "the tests run with a container role of AWS");
        set("AWS_CONTAINER_CREDENTIALS_FULL_URI", url);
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
        set("AWS_PROFILE", "dev");
        assertThat(find()).isEqualTo("NEW S2 - from profile dev");
        set("AWS_PROFILE", "nope");
        assertThat(find()).contains("AWS_PROFILE is nope");
    }

    @Test
    void aProfileWithSingleSignOnOrACommandIsRefused() throws Exception {
        Path config = Files.writeString(
                home.resolve("c"), "[profile sso]\nsso_session = x\n[profile run]\ncredential_process = true\n");
        set("AWS_CONFIG_FILE", config);
        set("AWS_PROFILE", "sso");
        assertThat(find()).contains("profile sso uses sso_session, which is not supported");
        set("AWS_PROFILE", "run");
        assertThat(find()).contains("profile run uses credential_process, which is not supported");
    }

    @Test
    void aMalformedProfileIsReportedWithoutItsText() throws Exception {
        Path file = Files.writeString(home.resolve("c"), "[default]\naws_secret_access_key SECRET\n");
        set("AWS_SHARED_CREDENTIALS_FILE", file);
        assertThat(find()).contains("profile files cannot be read", "line 2").doesNotContain("SECRET");
    }

    @Test
    void saysWhatToSetWhenNothingIsConfigured() {
        assertThat(find()).startsWith(ADVICE);
    }

    @Test
    @Tag(Part.SLOW)
    void aProviderReadsTheEnvironmentOfItsProcess() throws Exception {
        Path output = home.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        LookupsInAProcess.class.getName())
                .redirectOutput(output.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().clear();
        builder.environment().putAll(Map.of("HOME", home.toString(), "AWS_EC2_METADATA_DISABLED", "true"));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }

        assertThat(Files.readAllLines(output))
                .satisfiesExactly(
                        line -> assertThat(line).startsWith("no credentials for s3://seeds/scrimplb: " + ADVICE),
                        line -> assertThat(line).isEqualTo("D S - from profile default"));
    }

    /** Prints the error of a provider without credentials, and then a profile that it puts into the home directory. */
    static final class LookupsInAProcess {
        public static void main(String[] arguments) throws Exception {
            var config = JsonNodeFactory.instance.objectNode();
            config.put("bucket", "seeds").put("endpoint", "http://127.0.0.1:1");
            try {
                S3SeedProvider.create(new ProviderConfig("s3", config)).seeds();
            } catch (SeedException e) {
                System.out.println(e.getMessage());
            }

            Path directory = Files.createDirectory(Path.of(System.getenv("HOME"), ".aws"));
            Files.writeString(
                    directory.resolve("credentials"), "[default]\naws_access_key_id=D\naws_secret_access_key=S\n");
            System.out.println(find(new CredentialsChain(Environment.system())));
        }
    }

    /** Waits for the SDK's own time limits. */
    @Test
    @Tag(Part.SLOW)
    void givesUpOnASilentService() throws Exception {
        System.clearProperty(propertyOf("AWS_METADATA_SERVICE_TIMEOUT"));
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            useMetadataAt("http://127.0.0.1:" + silent.getLocalPort());
            assertThat(find()).contains(ADVICE, "timed out");
            useContainerRoleAt("http://127.0.0.1:" + silent.getLocalPort());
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
            useContainerRoleAt(agent.url() + "/role");
            set("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token);
            assertThat(find()).isEqualTo("C SECRET SESSION from the container role");
        }
    }

    @Test
    void readsNoContainerRoleWithoutTlsOverTheNetwork() throws Exception {
        useContainerRoleAt("http://192.0.2.1/");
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
        AtomicReference<String> offered = new AtomicReference<>();
        try (LocalHttp agent = new LocalHttp(exchange -> {
            String document = offered.get();
            LocalHttp.text(exchange, document.isEmpty() ? 404 : 200, document);
        })) {
            useContainerRoleAt(agent.url() + "/role");
            CredentialsChain renewing = new CredentialsChain(variables::get);
            offered.set(document("K1", EXPIRES_SOON_SECONDS));
            assertThat(find(renewing)).startsWith("K1 ");
            offered.set(document("K2", 3600));
            assertThat(find(renewing)).as("renewed").startsWith("K2 ");
            offered.set(document("K3", EXPIRES_SOON_SECONDS));
            assertThat(find(renewing)).as("cached").startsWith("K2 ");

            String afterFailure;
            Instant unusable;
            do {
                unusable = Instant.now().plusSeconds(USABLE_SECONDS);
                offered.set(document("K3", EXPIRES_SOON_SECONDS));
                CredentialsChain failing = new CredentialsChain(variables::get);
                assertThat(find(failing)).startsWith("K3 ");
                offered.set("");
                agent.requests.clear();
                afterFailure = find(failing);
            } while (Instant.now().isAfter(unusable));
            assertThat(afterFailure).startsWith("K3 ");
            assertThat(agent.requests).isNotEmpty();
        }
    }
}
