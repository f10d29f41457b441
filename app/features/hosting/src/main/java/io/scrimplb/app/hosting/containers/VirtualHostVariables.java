package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Translates the environment variables that nginx-proxy reads. */
final class VirtualHostVariables {
    private static final String HOST = "VIRTUAL_HOST";
    private static final String MULTIPLE = "VIRTUAL_HOST_MULTIPORTS";
    private static final int DEFAULT_PORT = 80;

    /** The nginx-proxy label that enables client certificate verification. */
    private static final String VERIFY_CLIENT = "com.github.nginx-proxy.nginx-proxy.ssl_verify_client";

    /** The nginx-proxy environment variables that are read from a container. All other variables are ignored. */
    static final Set<String> NAMES = Set.of(
            HOST,
            MULTIPLE,
            "VIRTUAL_PORT",
            "VIRTUAL_PATH",
            "VIRTUAL_DEST",
            "VIRTUAL_PROTO",
            "NETWORK_ACCESS",
            "HTTPS_METHOD",
            "EXTERNAL_HTTP_PORT",
            "EXTERNAL_HTTPS_PORT");

    private VirtualHostVariables() {}

    static Translation of(Container container) {
        Map<String, String> variables = container.variables();
        if (!variables.containsKey(HOST) && !variables.containsKey(MULTIPLE)) {
            return Translation.NONE;
        }
        Map<String, String> labels = new HashMap<>();
        List<String> refusals = new ArrayList<>();
        if (container.exposed().size() != 1) {
            labels.put("port", Integer.toString(DEFAULT_PORT));
        }
        variables.forEach((name, value) -> translate(name, value)
                .ifPresentOrElse(labels::putAll, () -> refusals.add(Translation.refusal(name, value))));
        String verify = container.labels().getOrDefault(VERIFY_CLIENT, "off");
        if (!verify.equals("off")) {
            refusals.add(Translation.refusal(VERIFY_CLIENT, verify));
        }
        return new Translation(Map.of("", labels), refusals, List.of());
    }

    /** Returns the name of a variable or label with which nginx-proxy restricts access to the container. */
    static Optional<String> restriction(Container container) {
        if (container.variables().getOrDefault("NETWORK_ACCESS", "").equals("internal")) {
            return Optional.of("NETWORK_ACCESS");
        }
        return Optional.of(VERIFY_CLIENT)
                .filter(label -> !container.labels().getOrDefault(label, "off").equals("off"));
    }

    /** Returns the labels equivalent to a variable, or empty if the variable is not supported. */
    private static Optional<Map<String, String>> translate(String name, String value) {
        return switch (name) {
            case HOST -> Optional.of(Map.of("domains", value));
            case "VIRTUAL_PORT" -> Optional.of(Map.of("port", value));
            case "VIRTUAL_PATH" -> Optional.of(Map.of("paths", value)).filter(labels -> value.matches("/[^,]*"));
            case "VIRTUAL_DEST" -> Optional.of(Map.of("filters.0.rewrite.path", value));
            default -> choice(name + "=" + value);
        };
    }

    private static Optional<Map<String, String>> choice(String variable) {
        return switch (variable) {
            case "VIRTUAL_PROTO=http",
                    "NETWORK_ACCESS=external",
                    "HTTPS_METHOD=redirect",
                    "HTTPS_METHOD=nohttp",
                    "EXTERNAL_HTTP_PORT=80",
                    "EXTERNAL_HTTPS_PORT=443" -> Optional.of(Map.of());
            // Skip verification of the container's certificate, as nginx-proxy does.
            case "VIRTUAL_PROTO=https" -> Optional.of(Map.of("protocol", "https", "backend-tls.insecure", "true"));
            case "VIRTUAL_PROTO=grpc" -> Optional.of(Map.of("protocol", "h2c"));
            case "HTTPS_METHOD=noredirect", "HTTPS_METHOD=nohttps" -> Optional.of(Map.of("plain-http", "true"));
            default -> Optional.empty();
        };
    }
}
