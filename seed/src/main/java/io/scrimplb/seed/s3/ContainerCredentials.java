package io.scrimplb.seed.s3;

import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.seed.Environment;
import io.scrimplb.seed.SeedException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Fetches AWS credentials for a container's role. On ECS, they are fetched from a relative URI. On EKS, they are
 * fetched from a full URI with a token.
 */
final class ContainerCredentials implements CredentialsChain.Source {
    private static final String ECS = "http://169.254.170.2";
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /**
     * Host-local credential services that may be contacted without TLS. The first belongs to ECS and the others to EKS.
     */
    private static final Set<String> CLEAR_TEXT_HOSTS =
            Set.of("169.254.170.2", "169.254.170.23", "fd00:ec2:0:0:0:0:0:23");

    private static final String FROM = "the container role";

    private final Environment environment;
    private final BoundedHttpClient http = BoundedHttpClient.direct(TIMEOUT);

    ContainerCredentials(Environment environment) {
        this.environment = environment;
    }

    @Override
    public Optional<AwsCredentials> find() throws SeedException {
        Optional<String> address = environment
                .get("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
                .map(path -> ECS + path)
                .or(() -> environment.get("AWS_CONTAINER_CREDENTIALS_FULL_URI"));
        if (address.isEmpty()) {
            return Optional.empty();
        }
        try {
            URI url = URI.create(address.get());
            if (!trusted(url)) {
                throw new SeedException(
                        "AWS_CONTAINER_CREDENTIALS_FULL_URI must be an https URL or a local http URL, but is " + url);
            }
            HttpRequest.Builder request = HttpRequest.newBuilder(url);
            token().ifPresent(token -> request.header("Authorization", token));
            BoundedHttpClient.Reply reply = http.send(request.build());
            if (reply.status() != 200) {
                throw new SeedException(FROM + ": status " + reply.status() + " from " + url.getHost());
            }
            return Optional.of(AwsCredentials.parse(reply.body(), FROM));
        } catch (IOException e) {
            throw new SeedException(FROM + ": " + e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new SeedException(
                    FROM
                            + ": AWS_CONTAINER_CREDENTIALS_FULL_URI, _RELATIVE_URI or AWS_CONTAINER_AUTHORIZATION_TOKEN is malformed",
                    e);
        }
    }

    private static boolean trusted(URI url) {
        if ("https".equalsIgnoreCase(url.getScheme())) {
            return true;
        }
        String host = url.getHost() == null ? "" : url.getHost();
        return host.equals("localhost")
                || IpLiteral.parse(host)
                        .filter(address ->
                                address.isLoopbackAddress() || CLEAR_TEXT_HOSTS.contains(address.getHostAddress()))
                        .isPresent();
    }

    private Optional<String> token() throws IOException {
        Optional<String> file = environment.get("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        return file.isPresent()
                ? Optional.of(Files.readString(Path.of(file.get())).strip())
                : environment.get("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    }
}
