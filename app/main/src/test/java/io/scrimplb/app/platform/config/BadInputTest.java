package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The exact error messages for invalid files. */
class BadInputTest {
    private static final Loading.Factory LOADING = new Loading.Factory(ScrimpModules.schema());

    @TempDir
    Path directory;

    static Stream<Arguments> badJson() {
        return Stream.of(
                arguments("{\"prot\": 1}", "1:2 prot: unknown key (did you mean \"port\"?)"),
                arguments(
                        "{\"bind_address\": \"::1\"}",
                        "1:2 bind_address: unknown key (did you mean \"bind-address\"?)"),
                arguments(
                        "{\n  \"load-balancer-config\": {\n    \"push-perod\": \"5s\"\n  }\n}",
                        "3:5 push-perod: unknown key (did you mean \"push-period\"?)"),
                arguments(
                        "{\"load-balancer-config\": {\"limits\": {\"frobnicate\": 1}}}",
                        "1:38 limits.frobnicate: unknown key; use one of header-bytes,"
                                + " header-count, connections, connections-per-client, min-data-rate, memory"),
                arguments(
                        "{\"load-balancer-config\": {\"filters\": [{\"headers\": {\"request\": {\"set\": {\"Host\":"
                                + " \"a\"}}}}]}}",
                        "1:72 filters[0].headers.request.set.Host: the proxy writes the header"
                                + " Host automatically; remove this header from the configuration"),
                arguments(
                        "{\"backend-config\": {\"applications\": [{\"name\": \"a\", \"application-port\": 1,"
                                + " \"protocol\": \"tcp\", \"listen-port\": 2, \"rate-limit\": {\"requests\": 1}}]}}",
                        "1:126 applications[0].rate-limit: works only with HTTP, not with protocol tcp"
                                + " or tls; remove it"),
                arguments(
                        "{\"load-balancer-config\": {\"filters\": [{\"headers\": {\"response\": {\"add\": {\"A\": \""
                                + "x".repeat(4096) + "\"}}}}]}}",
                        "1:39 filters[0]: the headers that this filter writes are longer than 4 KiB"),
                arguments(
                        "{\"bind-address\": \"203.0.113.7\", \"open-cluster\": true}",
                        "1:18 bind-address: 203.0.113.7 is a public address, and without a cluster secret anybody"
                                + " could join: set cluster-secret ('scrimp config secret' prints one), or use a private"
                                + " or VPN address"),
                arguments(
                        "{\"advertise-address\": \"0.0.0.0\"}",
                        "1:23 advertise-address: other members cannot reach 0.0.0.0; use an address of this machine"),
                arguments(
                        "{\"provider\": \"http\", \"provider-config\": {\"url\": \"http://u:hunter2@h/p\"}}",
                        "1:49 provider-config.url: must not contain a user name or password, because URLs appear in"
                                + " logs; write https://host/path"),
                arguments(
                        "{\"provider\": \"http\", \"provider-config\": {\"url\": \"htp://u:hunter2@h//p?s=t\"}}",
                        "1:49 provider-config.url: must be a URL such as https://host/path, not"
                                + " \"htp://********@h//p?********\""),
                arguments("{\"port\": \"99999\"}", "1:10 port: must be a port from 0 to 65535, not \"99999\""),
                arguments("{\"port\": -1}", "1:10 port: must be a port from 0 to 65535, not \"-1\""),
                arguments(
                        "{\"port\": true}",
                        "1:10 port: expected port (0: any free port), not true; put it in quotes if it is a string"),
                arguments("{\"port\": [1]}", "1:10 port: expected port (0: any free port), not a list"),
                arguments("{\"port\": {}}", "1:10 port: expected port (0: any free port), not an object"),
                arguments(
                        "{\"port\": 1, \"port\": 2}", "1:13 port: duplicate key; it is already set at scrimp.json:1:2"),
                arguments("{\"lb\": \"maybe\"}", "1:8 lb: must be true or false, not \"maybe\""),
                arguments(
                        "{\"cluster-name\": \"a b\"}",
                        "1:18 cluster-name: \"a b\" is not a valid name: use 1 to 64 letters, digits, dots, dashes"
                                + " and underscores"),
                arguments(
                        "{\"bind-address\": \"example.com\"}",
                        "1:18 bind-address: must be an IPv4 or IPv6 address such as 10.0.0.7 or fd00::7, not"
                                + " \"example.com\""),
                arguments(
                        "{\"bind-address\": \"10.0.0.256\"}",
                        "1:18 bind-address: must be an IPv4 or IPv6 address such as 10.0.0.7 or fd00::7, not"
                                + " \"10.0.0.256\""),
                arguments(
                        "{\"cluster-secret\": \"\"}",
                        "1:20 cluster-secret: is empty; remove the key or give it a value"),
                arguments(
                        "{\"cluster-secret\": \"${SCRIMP_SECRET}\"}",
                        "1:20 cluster-secret: the environment variable SCRIMP_SECRET is not set"),
                arguments(
                        "{\"cluster-name\": \"${no name}\"}",
                        "1:18 cluster-name: \"${no name}\" is not the name of an environment variable; write $${"
                                + " for a literal ${"),
                arguments("{\"provider\": \"s4\"}", "1:14 provider: unknown provider \"s4\" (did you mean \"s3\"?)"),
                arguments(
                        "{\"provider\": \"consul\"}",
                        "1:14 provider: unknown provider \"consul\"; use one of manual, file, s3, http, dns, dummy"),
                arguments("{\"provider\": \"file\"}", "1:14 provider-config: is required by the provider file"),
                arguments(
                        "{\"provider\": \"file\", \"provider-config\": {}}", "1:41 provider-config.path: is required"),
                arguments(
                        "{\"provider\": \"s3\", \"provider-config\": {\"bucket\": \"b\", \"regoin\": \"r\"}}",
                        "1:55 provider-config.regoin: unknown key (did you mean \"region\"?)"),
                arguments(
                        "{\"provider\": \"dummy\", \"provider-config\": {\"ip\": \"::1\"}}",
                        "1:43 provider-config.ip: unknown key; this object has no keys"),
                arguments(
                        "{\"provider\": \"manual\", \"provider-config\": {\"port\": 1}}",
                        "1:43 provider-config: the manual provider requires either 'ip' or 'addresses'"),
                arguments(
                        "{\"provider\": \"manual\", \"provider-config\": {\"ip\": \"a:b:c\"}}",
                        "1:50 provider-config.ip: must be host:port such as 10.0.0.7:8080 or [fd00::7]:8080, not"
                                + " \"a:b:c\""),
                arguments(
                        "{\"provider\": \"http\", \"provider-config\": {\"url\": \"ftp://x\"}}",
                        "1:49 provider-config.url: must be a URL such as https://host/path, not \"ftp://x\""),
                arguments(
                        "{\"provider-config\": {\"ip\": \"::1\"}}",
                        "1:21 provider-config: is set, but 'provider' is not; set 'provider' too"),
                arguments(
                        "{\"resolver\": \"ipv5\"}",
                        "1:14 resolver: unknown resolver \"ipv5\" (did you mean \"ipv4\"?)"),
                arguments(
                        "{\"resolver\": \"interface:\"}",
                        "1:14 resolver: add the name of the interface, as in interface:eth0"),
                arguments(
                        "{\"admin-address\": \"9494\"}",
                        "1:19 admin-address: must be host:port such as 10.0.0.7:8080 or [fd00::7]:8080, not \"9494\""),
                arguments(
                        "{\"load-balancer-config\": {\"push-period\": \"5\"}}",
                        "1:42 push-period: must be a duration with a unit, such as 500ms, 5s,"
                                + " 1m30s or 1h, not \"5\""),
                arguments(
                        "{\"load-balancer-config\": {\"push-period\": \"10ms\"}}",
                        "1:42 push-period: must be 1s to 1d, not 10ms"),
                arguments(
                        "{\"load-balancer-config\": {\"balance\": \"rond-robin\"}}",
                        "1:38 balance.policy: unknown policy \"rond-robin\" (did you mean \"round-robin\"?)"),
                arguments(
                        "{\"load-balancer-config\": {\"transport\": \"io-uring\"}}",
                        "1:40 transport: unknown transport \"io-uring\"; use one of auto, epoll, nio"),
                arguments(
                        "{\"load-balancer-config\": {\"limits\": {\"header-bytes\": \"1g\"}}}",
                        "1:54 limits.header-bytes: must be 1k to 256k, not 1g"),
                arguments(
                        "{\"load-balancer-config\": {\"limits\": {\"header-bytes\": \"many\"}}}",
                        "1:54 limits.header-bytes: must be a size such as 64k, 10m or 1g, not \"many\""),
                arguments(
                        "{\"load-balancer-config\": {\"limits\": {\"connections\": 0}}}",
                        "1:53 limits.connections: must be a number from 1 to 10000000, not \"0\""),
                arguments(
                        "{\"load-balancer-config\": {\"allowed-listen-ports\": [\"9000-8000\"]}}",
                        "1:52 allowed-listen-ports[0]: the range \"9000-8000\" ends before it"
                                + " starts; write 8000-9000"),
                arguments(
                        "{\"load-balancer-config\": {\"allowed-listen-ports\": []}}",
                        "1:51 allowed-listen-ports: is empty; add an entry, or remove the key to mean all ports and ranges"),
                arguments(
                        "{\"load-balancer-config\": {\"allowed-domains\": [\"*\"]}}",
                        "1:47 allowed-domains[0]: \"*\" is not a domain; remove the key to allow any host"),
                arguments(
                        "{\"load-balancer-config\": {\"trusted-proxies\": [\"10.0.0.0/33\"]}}",
                        "1:47 trusted-proxies[0]: must be a network such as"
                                + " 10.0.0.0/8 or fd00::/8, or the preset 'cloudflare' or 'private', not"
                                + " \"10.0.0.0/33\""),
                arguments(
                        "{\"load-balancer-config\": {\"tls-chain-location\": \"/c.pem\"}}",
                        "1:49 tls-chain-location: is set without tls-key-location; a certificate needs both"),
                arguments(
                        "{\"load-balancer-config\": {\"certificates\": {\"chain\": \"a\"}}}",
                        "1:43 certificates: expected a list of certificates [ … ], not an object"),
                arguments(
                        "{\"load-balancer-config\": {\"static-backends\": [{\"name\": \"a\", \"address\":"
                                + " [\"10.0.0.7\"]}]}}",
                        "1:73 static-backends[0].address[0]: must be host:port such as"
                                + " 10.0.0.7:8080 or [fd00::7]:8080, not \"10.0.0.7\""),
                arguments(
                        "{\"load-balancer-config\": {\"static-backends\": [{\"name\": \"a\", \"address\": []}]}}",
                        "1:72 static-backends[0].address: must contain at least one address, without duplicates"),
                arguments(
                        "{\"load-balancer-config\": []}",
                        "1:26: load-balancer-config: expected an object { … }, not a list"),
                arguments(
                        "{\"load-balancer-config\": {\"push-jitter\": \"1s\", \"jitter\": \"2s\"}}",
                        "1:48 jitter: is an alias of another key that is also set; keep only \"push-jitter\""),
                arguments(
                        "{\"backend-config\": {\"applications\": [{\"application-port\": 1}]}}",
                        "1:38 applications[0].name: is required"),
                arguments(
                        app("\"protocol\": \"htp\""),
                        "1:87 applications[0].protocol: unknown protocol \"htp\" (did you mean \"http\"?)"),
                arguments(
                        app("\"protocol\": \"tcp\""),
                        "1:87 applications[0].listen-port: is required with protocol tcp, because"
                                + " TCP applications are distinguished only by their port"),
                arguments(
                        app("\"paths\": [\"blog\"]"), "1:85 applications[0].paths[0]: must start with /, not \"blog\""),
                arguments(
                        app("\"domains\": [\"http://a\"]"),
                        "1:87 applications[0].domains[0]: must be a domain such as www.example.com or"
                                + " *.example.com, not \"http://a\"; leave out scheme, port and path"),
                arguments(
                        app("\"weight\": 1001"),
                        "1:85 applications[0].weight: must be a number from 0 to 1000, not \"1001\""),
                arguments(
                        "{\"backend-config\": {\"applications\": [\n"
                                + "{\"name\": \"a\", \"application-port\": 1},\n"
                                + "{\"name\": \"a\", \"application-port\": 1}]}}",
                        "3:10 applications[1].name: \"a\" is already the name of the application at"
                                + " scrimp.json:2:10; rename one of the two. To balance requests between them, give"
                                + " both the same routes and different addresses"),
                arguments("[]", "1:1: expected an object { … }, not a list"),
                arguments("{} {}", "1:4: unexpected text after the end of the document; remove it"),
                arguments("{\n  \"port\": 1,\n}", "3:1: not valid JSON: remove the comma before '}'"),
                arguments("[".repeat(60) + "]".repeat(60), "1:51: is nested more than 50 levels deep"));
    }

    private static String app(String more) {
        return "{\"backend-config\": {\"applications\": [{\"name\": \"a\", \"application-port\": 1, " + more + "}]}}";
    }

    @ParameterizedTest
    @MethodSource("badJson")
    void reportsEachErrorInOneLine(String text, String line) {
        assertThat(LOADING.text(directory, "scrimp.json", text).problems()).containsExactly("scrimp.json:" + line);
    }

    static Stream<Arguments> badYaml() {
        return Stream.of(
                arguments("port: 99999\n", "1:7 port: must be a port from 0 to 65535, not \"99999\""),
                arguments("prot: 1\n", "1:1 prot: unknown key (did you mean \"port\"?)"),
                arguments("port: 1\nport: 2\n", "2:1 port: duplicate key; it is already set at scrimp.yaml:1:1"),
                arguments(
                        "load-balancer-config:\n  timeouts:\n    drain: soon\n",
                        "3:12 timeouts.drain: must be a duration with a unit, such as 500ms, 5s,"
                                + " 1m30s or 1h, not \"soon\""),
                arguments(
                        "cluster-name: *other\n",
                        "1:15: YAML aliases (*name) are not supported; write out the value, and quote it if it"
                                + " starts with *"),
                arguments("port: [1\n", "1:7: not valid YAML: '[' has no closing ']'"),
                arguments("port: \u0001\n", "1:1: not valid YAML: special characters are not allowed"),
                arguments("port: 1\n---\nport: 2\n", "3:1: unexpected text after the end of the document; remove it"));
    }

    @ParameterizedTest
    @MethodSource("badYaml")
    void reportsEachYamlErrorInOneLine(String text, String line) {
        assertThat(LOADING.text(directory, "scrimp.yaml", text).problems()).containsExactly("scrimp.yaml:" + line);
    }

    @Test
    void reportsAllErrorsInTheOrderOfTheLines() {
        String text = "{\n \"resolver\": \"x\",\n \"prot\": 1,\n \"port\": \"a\"\n}";

        assertThat(LOADING.text(directory, "scrimp.json", text).problems())
                .extracting(line -> line.substring(0, line.indexOf(' ')))
                .containsExactly("scrimp.json:2:14", "scrimp.json:3:2", "scrimp.json:4:10");
    }

    @Test
    void reportsAtMostAHundredErrors() {
        StringBuilder text = new StringBuilder("{\"x\": 1");
        for (int i = 0; i < 200; i++) {
            text.append(", \"unheard-of-").append(i).append("\": 1");
        }

        assertThat(LOADING.text(directory, "scrimp.json", text + "}").problems())
                .hasSize(101)
                .last()
                .isEqualTo("and 101 more problems");
    }

    @Test
    void refusesAFileForTheOtherRole() {
        assertThat(LOADING.text(directory, "scrimp.json", "{\"lb\": true, \"provider\": \"dummy\"}")
                        .as(Role.BACKEND)
                        .problems())
                .containsExactly(
                        "scrimp.json:1:8 lb: is true, so this file is for 'scrimp lb' and not for 'scrimp backend'");
    }

    @Test
    void aBackendWithAConfiguredSecretNeedsAProvider() {
        assertThat(LOADING.nothing()
                        .with("SCRIMP_CLUSTER_SECRET", ClusterSecret.generate().reveal())
                        .as(Role.BACKEND)
                        .problems())
                .containsExactly("provider: is required for a backend to find its load balancer: use --join"
                        + " HOST[:PORT], or set 'provider' to one of: manual, file, s3, http, dns");
    }

    @Test
    void reportsAMissingFile() {
        assertThat(LOADING.of(directory.resolve("nope.json")).problems())
                .containsExactly(
                        "nope.json: no such file; check the path (relative paths start at the working directory)");
    }

    @Test
    void refusesADirectoryAHugeFileAndOneThatIsNotText() throws Exception {
        Path huge = directory.resolve("huge.json");
        Files.write(huge, new byte[SourceFile.MAX_BYTES + 1]);
        Path binary = directory.resolve("binary.json");
        Files.write(binary, new byte[] {(byte) 0xc3, 0x28});
        Path folder = Files.createDirectory(directory.resolve("folder.json"));

        assertThat(LOADING.of(huge).problems())
                .containsExactly("huge.json: is larger than 1024 KiB; check that it is the right file");
        assertThat(LOADING.of(binary).problems())
                .containsExactly(
                        "binary.json: is not UTF-8 text in line 1, but perhaps Windows-1252; save the file as UTF-8");
        assertThat(LOADING.of(folder).problems()).containsExactly("folder.json: is a directory, not a file");
    }

    @Test
    void keepsMessagesInOneLine() {
        String nasty = "{\"a\\nb\\u001b[31m" + "x".repeat(500) + "\": 1}";

        assertThat(LOADING.text(directory, "scrimp.json", nasty).problems())
                .singleElement()
                .satisfies(line -> assertThat(line)
                        .doesNotContain("\n")
                        .doesNotContain("\u001b")
                        .hasSizeLessThan(400));
    }

    @Test
    void readsAByteOrderMark() throws Exception {
        Path file = Files.write(directory.resolve("bom.json"), "\ufeff{\"port\": 1}".getBytes(StandardCharsets.UTF_8));

        assertThat(LOADING.of(file).load().config().cluster().portFor(Role.LOAD_BALANCER))
                .isEqualTo(1);
    }
}
