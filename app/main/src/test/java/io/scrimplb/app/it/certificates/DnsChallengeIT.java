package io.scrimplb.app.it.certificates;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Knot;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.InProcessBalancer;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Load balancers in this process get certificates from Pebble, which cannot reach any of their ports for clients. */
@Tag(Part.PROGRAMS)
class DnsChallengeIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private final List<Integer> clusterPorts = new ArrayList<>();

    @Test
    void knotGetsTheRecordsOfANameItsWildcardAndAnAliasButNoneBeyondAToken() throws Exception {
        Knot knot = new Knot("127.0.0.1", Ports.any());
        Dig dig = knot.start(rig, List.of(), directory);
        Admin admin = start(
                acme(knot.port(), knot.port(), knot.provider(), "example.com", "*.example.com", "*.moved.example.com"));
        startLimitedBackend("*.guest.example.com");

        awaitCertificates(admin, "example.com", "*.example.com", "*.moved.example.com");
        Waiting.until(
                "the limited backend's alias is refused",
                () -> admin.status()
                        .toString()
                        .contains("is a CNAME for victim.example.com, which is outside the domains"));

        assertThat(dig.ask("+short", "_acme-challenge.example.com", "TXT")).isEqualTo("\"kept\"");
        assertThat(dig.ask("+short", "proof.example.com", "TXT", "victim.example.com", "TXT"))
                .isEmpty();
        assertThat(admin.status() + admin.get("/api/v1/effective-config").body())
                .contains("acme.dns.key-secret")
                .doesNotContain(Knot.SECRET);
    }

    @Test
    void hostsUnderAConfiguredWildcardAreNeverOrdered() throws Exception {
        Knot knot = new Knot("127.0.0.1", Ports.any());
        knot.start(rig, List.of(), directory);
        // Knot has no zone example.org, so that order fails.
        Admin admin = start(acme(
                        knot.port(), knot.port(), knot.provider(), "a.example.com", "a.example.org", "example.com")
                .replace("\"challenge\"", "\"wildcards\": [\"*.example.com\", \"*.example.org\"], \"challenge\""));

        awaitCertificates(admin, "example.com", "*.example.com");

        assertThat(admin.status().path("certificates").findValuesAsText("name"))
                .containsExactlyInAnyOrder("example.com", "*.example.com", "*.example.org");
    }

    @Test
    void aResolverThatAnswersForTheWholeDomainDoesNotHideItsZone() throws Exception {
        Knot knot = new Knot("127.0.0.1", Ports.any());
        knot.start(rig, List.of(), directory);
        int resolver = Ports.any();
        Dig dig = new Dig(resolver);
        // It has the zones com and co.uk, which a real one would get from the Internet.
        rig.installed(
                "dnsmasq",
                "dnsmasq-base",
                directory,
                Map.of(),
                "--no-daemon",
                "--conf-file=/dev/null",
                "--no-resolv",
                "--listen-address=127.0.0.1",
                "--bind-interfaces",
                "--port=" + resolver,
                "--local=/com/uk/",
                "--dns-rr=co.uk,6,0000" + "00000001".repeat(5),
                "--dns-rr=com,6,0000" + "00000001".repeat(5),
                "--address=/example.com/127.0.53.2");
        dig.await("wiki.example.com", "127.0.53.2");

        Admin admin = start(acme(
                knot.port(),
                resolver,
                knot.provider(),
                "*.example.com",
                "*.other.com",
                "*.other.co.uk",
                "*.moved.example.com"));

        for (String foreign : List.of("*.other.co.uk", "*.other.com")) {
            Waiting.until("the order fails", () -> problem(admin, foreign).contains("could not be ordered"));
            assertThat(problem(admin, foreign)).contains("set acme.dns.zone").doesNotContain("zone com");
        }
        Waiting.until(
                "the hidden CNAME is explained",
                () -> problem(admin, "*.moved.example.com").contains("set acme.dns.resolvers"));
        awaitCertificates(admin, "*.example.com");
    }

    @Test
    void aBackendsContainerBringsItsWildcardAndItsMappedLogin() throws Exception {
        Knot knot = new Knot("127.0.0.1", Ports.any());
        knot.start(rig, List.of(), directory);
        Admin admin = start(acme(knot.port(), knot.port(), knot.provider(), "example.com"));
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        engine.run(ScriptedEngine.container(
                "wiki",
                "127.0.0.2",
                Ports.any(),
                "traefik.http.routers.wiki.rule=Host(`wiki.example.com`)",
                "traefik.http.routers.wiki.middlewares=sso@file",
                "traefik.http.routers.wiki.tls.domains[0].main=*.example.com"));
        rig.closing(Backend.start(Site.load(member("""
                "cluster-secret": "%s", "admin-address": "off",
                "backend-config": {"docker": {"socket": "unix:%s", "labels": "traefik", "traefik-confirmed": true,
                  "middlewares": {"sso@file": [{"auth": {"login": "portal"}}]}}}
                """.formatted(secret.reveal(), engine.socket())), Role.BACKEND)));

        awaitCertificates(admin, "*.example.com");

        assertThat(admin.status().path("certificates").findValuesAsText("name"))
                .containsExactlyInAnyOrder("example.com", "*.example.com");
        assertThat(admin.status().toString()).contains("refers to the login portal");
    }

    @Test
    void theManualsLegoScriptOrdersAndRenewsAWildcard() throws Exception {
        Rig.find("lego", "lego");
        Knot knot = new Knot("127.0.0.1", Ports.any());
        knot.start(rig, List.of(), directory);
        Pebble pebble = startAuthority(knot.port());
        String page = Files.readString(Path.of("docs/how-to/https.md")).replace("/var/lib/lego", directory + "/lego");
        String nameServer = "127.0.0.1:" + knot.port();
        String script = page.substring(page.indexOf("#!/bin/sh"))
                .split("```", -1)[0]
                .replace("chgrp -R scrimplb", "chgrp -R $(id -g)")
                .replace("=renew", "='renew --days 99 --no-random-sleep'")
                .replace(
                        "--dns desec",
                        "--dns rfc2136 --dns.disable-cp --dns.resolvers " + nameServer + " --server "
                                + pebble.directoryUrl());
        Map<String, String> environment = Map.of(
                "LEGO_CA_CERTIFICATES",
                pebble.roots().toString(),
                "RFC2136_NAMESERVER",
                nameServer,
                "RFC2136_TSIG_KEY",
                "scrimp",
                "RFC2136_TSIG_ALGORITHM",
                "hmac-sha256.",
                "RFC2136_TSIG_SECRET",
                Knot.SECRET);

        assertThat(rig.installed("sh", "dash", directory, environment, "-c", script)
                        .awaitExit())
                .isZero();
        Admin admin = start("""
                "https-redirect-port": "off", "certificates": [%s]
                """.formatted(page.lines()
                .filter(line -> line.contains("_.example.com.key"))
                .findFirst()
                .orElseThrow()));
        Waiting.until(
                "the wildcard",
                () -> admin.status().path("certificates").toString().contains("*.example.com"));
        String first = admin.status().at("/certificates/0/not-after").asText();
        Instant later = Instant.now().plusSeconds(1);
        Waiting.until("a new certificate gets other dates", () -> Instant.now().isAfter(later));

        assertThat(rig.installed("sh", "dash", directory, environment, "-c", script)
                        .awaitExit())
                .isZero();
        Waiting.until(
                "the renewed wildcard",
                () -> admin.status().at("/certificates/0/not-after").asText().compareTo(first) > 0);
    }

    @Test
    void theRecordIsRemovedAfterAFailure() throws Exception {
        Knot knot = new Knot("127.0.0.1", Ports.any());
        Dig dig = knot.start(rig, List.of(), directory);

        // The authority asks another name server.
        Admin admin = start(acme(0, knot.port(), knot.provider(), "example.com"));

        Waiting.until("refused", () -> admin.status().toString().contains("could not be ordered: the CA says"));
        Waiting.until(
                "removed",
                () -> dig.ask("+short", "_acme-challenge.example.com", "TXT").equals("\"kept\""));
    }

    @Test
    void allNameServersOfTheClusterAnswerForALoadBalancerThatHasNone() throws Exception {
        assumeModules(FLEET);
        int first = Ports.any();
        int second = Ports.any();
        List<Dig> servers = List.of(new Dig(first), new Dig(second));
        for (int port : List.of(first, second)) {
            start("\"dns\": {\"zone\": \"lb.test\", \"address\": \"127.0.0.1:" + port + "\"}");
        }
        for (Dig dig : servers) {
            dig.await("lb.test", "127.0.0.1");
        }

        // Neither server is the one that orders. Of shop.test they have only _acme-challenge.
        Admin admin =
                start(acme(second, second, "\"provider\": \"built-in\"", "*.lb.test", "shop.test", "*.shop.test"));

        awaitCertificates(admin, "*.lb.test", "shop.test", "*.shop.test");
        for (Dig dig : servers) {
            Waiting.until(
                    "removed",
                    () -> dig.ask("+short", "_acme-challenge.lb.test", "TXT", "_acme-challenge.shop.test", "TXT")
                            .isEmpty());
        }
    }

    @Test
    void aDelegatedWildcardNeedsNoTokenAndLeavesPort53OfAnotherAddressToAResolver() throws Exception {
        assumeModules(FLEET);
        if (!System.getProperty("user.name").equals("root")) {
            Prerequisite.missing("this test needs root for port 53");
        }
        // Stands in for a resolver that follows the NS record.
        int resolver = Ports.any();
        startResolver("127.0.0.1", resolver, "--server=/_acme-challenge.example.com/127.0.53.7");
        startResolver("127.0.53.8", 53, "--address=/other.test/127.0.53.3");
        Pebble pebble = startAuthority(resolver);

        Admin admin = start("""
                "listen-address": "127.0.53.7", "https-redirect-port": "off",
                "acme": {"agree-to-terms": true, "directory": "%s", "ca": "%s", "delegated-wildcards": ["*.example.com"],
                         "dns": {"provider": "built-in", "resolvers": "127.0.0.1:%d"}}
                """.formatted(pebble.directoryUrl(), pebble.roots(), resolver));

        awaitCertificates(admin, "*.example.com");
        assertThat(admin.get("/api/v1/wildcards/*.example.com/delegation").body())
                .contains("works", "_acme-challenge.example.com. NS ns.example.com.");
        assertThat(new Dig(List.of(), "127.0.53.8", 53).addresses("other.test", "A"))
                .containsExactly("127.0.53.3");
    }

    @Test
    void anApplicationGetsPort53AndAWildcardHasItAgainAfterwards() throws Exception {
        assumeModules(FLEET);
        if (!System.getProperty("user.name").equals("root")) {
            Prerequisite.missing("this test needs root for port 53");
        }
        int pihole = Ports.any();
        startResolver("127.0.0.1", pihole, "--address=/other.test/127.0.53.3");
        InProcessBalancer lb = rig.closing(new InProcessBalancer(directory.resolve("lb")));
        String keys = """
                listen-address: 127.0.53.7, allowed-listen-ports: 53,
                acme: {directory: 'https://127.0.0.1:%d/dir', dns: {provider: built-in, resolvers: '127.0.0.1:%d'}}
                """.formatted(Ports.any(), pihole);
        lb.start(keys);
        assertThat(lb.admin("PUT /api/v1/wildcards/*.example.com", "{'provider': 'built-in'}")
                        .status())
                .isEqualTo(200);
        Dig dig = new Dig(List.of(), "127.0.53.7", 53);
        awaitChallengeServer(dig);

        lb.admin("POST /api/v1/local-applications", "{'application': 'pihole=" + pihole + "/udp@53'}")
                .json();
        dig.await("other.test", "127.0.53.3");
        assertThat(lb.admin("GET /api/v1/status", "").body())
                .contains("The wildcard *.example.com cannot use port 53", "token")
                .doesNotContain("another program", "cannot be bound");
        assertThat(lb.admin("GET /api/v1/wildcards/*.example.com/delegation", "")
                        .body())
                .contains("unreachable", "token");

        lb.close();
        lb.start(keys);
        dig.await("other.test", "127.0.53.3");

        assertThat(lb.admin("DELETE /api/v1/local-applications/pihole", "").status())
                .isEqualTo(200);
        awaitChallengeServer(dig);
        assertThat(lb.admin("GET /api/v1/status", "").body()).doesNotContain("cannot use port 53");
    }

    @Test
    void challengesAreAnsweredAtThePrivateAddressesOfTheDefaultInterfaceOnly() throws Exception {
        assumeModules(FLEET);
        Fabric fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.server("droplet", 1);
        fabric.secondSwitch("droplet");
        // DigitalOcean delivers the traffic of a reserved IP to such an anchor address.
        fabric.output("droplet", "ip", "addr", "add", "10.17.0.5/16", "dev", "eth0");
        fabric.output("droplet", "ip", "addr", "add", "10.110.0.2/20", "dev", "eth1");
        Path file = Files.writeString(directory.resolve("lb.json"), """
                {"load-balancer-config": {"state-dir": "%s", "acme": {
                  "agree-to-terms": true, "directory": "https://127.0.0.1:1/dir", "delegated-wildcards": ["*.example.com"]}}}
                """.formatted(directory.resolve("state")));
        rig.scrimp("lb", "-c", file.toString()).under(fabric.on("droplet")).start();

        awaitChallengeServer(new Dig(fabric.on("droplet"), fabric.address(1), 53));
        awaitChallengeServer(new Dig(fabric.on("droplet"), "10.17.0.5", 53));
        assertThat(fabric.output("droplet", "ss", "-Hlun")).doesNotContain("10.110.0.2:53 ");
    }

    private static void awaitChallengeServer(Dig dig) {
        Waiting.until(
                "the built-in name server answers",
                () -> dig.ask("_acme-challenge.example.com", "TXT").contains("status: NOERROR"));
    }

    private void startResolver(String address, int port, String rule) throws IOException {
        Dig dig = new Dig(List.of(), address, port);
        rig.installed(
                "dnsmasq",
                "dnsmasq-base",
                directory,
                Map.of(),
                "--no-daemon",
                "--conf-file=/dev/null",
                "--no-resolv",
                "--cache-size=0",
                "--listen-address=" + address,
                "--bind-interfaces",
                "--port=" + port,
                "--address=/ready.test/127.0.53.2",
                rule);
        dig.await("ready.test", "127.0.53.2");
    }

    private static String problem(Admin admin, String host) throws IOException {
        return admin.status()
                .path("certificates")
                .valueStream()
                .filter(certificate -> certificate.path("name").asText().equals(host))
                .map(certificate -> certificate.path("problem").asText())
                .findFirst()
                .orElse("");
    }

    private void awaitCertificates(Admin admin, String... hosts) {
        for (String host : hosts) {
            Waiting.until(
                    "a certificate for " + host,
                    () -> admin.status()
                            .path("certificates")
                            .valueStream()
                            .anyMatch(certificate ->
                                    certificate.path("name").asText().equals(host)
                                            && !certificate.path("hosts").isEmpty()));
        }
    }

    private Pebble startAuthority(int dnsOfAuthority) throws Exception {
        Pebble pebble = rig.closing(Pebble.startOrSkip(
                directory,
                List.of(),
                "127.0.0.1",
                new Pebble.Validation(Ports.any(), Ports.any(), dnsOfAuthority),
                Duration.ofDays(90),
                "127.0.0.1"));
        pebble.root();
        return pebble;
    }

    /** Starts the authority, and returns the keys of a load balancer that orders there. */
    private String acme(int dnsOfAuthority, int resolver, String provider, String... domains) throws Exception {
        Pebble pebble = startAuthority(dnsOfAuthority);
        return """
                "acme": {"email": "me@example.com", "agree-to-terms": true, "directory": "%s", "ca": "%s",
                         "challenge": "dns-01", "dns": {%s, "resolvers": "127.0.0.1:%d"}},
                "https-redirect-port": "off",
                "static-backends": [{"name": "web", "address": "127.0.0.1:%d", "domains": ["%s"]}]
                """.formatted(
                pebble.directoryUrl(), pebble.roots(), provider, resolver, Ports.any(), String.join("\", \"", domains));
    }

    private Admin start(String keys) throws Exception {
        Path file = member("""
                "cluster-secret": "%s", "admin-address": "127.0.0.1:0", "load-balancer-config": {"state-dir": "%s", %s}
                """.formatted(secret.reveal(), directory.resolve("state" + clusterPorts.size()), keys));
        LoadBalancer balancer = rig.closing(LoadBalancer.start(
                Site.load(file, Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), Ports.listen(), Ports.listen())));
        return new Admin(balancer.adminAddress().orElseThrow().getPort());
    }

    private void startLimitedBackend(String domain) throws Exception {
        JoinToken token = JoinToken.create(
                secret,
                Role.BACKEND,
                new Claims(List.of(domain), List.of(PortRange.ALL)),
                Instant.now().plus(Duration.ofDays(1)));
        Path file = member("""
                "join-token": "%s", "admin-address": "off",
                "backend-config": {"applications": [{"name": "guest", "application-port": %d, "domains": "%s"}]}
                """.formatted(token.reveal(), Ports.any(), domain));
        rig.closing(Backend.start(Site.load(file, Role.BACKEND)));
    }

    /** The file of a member that joins the first one. */
    private Path member(String keys) throws IOException {
        int port = Ports.any();
        clusterPorts.add(port);
        return Files.writeString(directory.resolve(port + ".json"), """
                {"bind-address": "127.0.0.1", "port": %d, "provider": "manual", "provider-config": {"addresses": ["127.0.0.1:%d"]}, %s}
                """.formatted(port, clusterPorts.get(0), keys));
    }
}
