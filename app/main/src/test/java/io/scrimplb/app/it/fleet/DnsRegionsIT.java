package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Queries a name server process with dig while the load balancers of two other regions come and go. */
@Tag(Part.PROGRAMS)
class DnsRegionsIT {
    private static final String ZONE = "lb.example.com";
    private static final String EUROPE = "192.0.2.1";
    private static final String AMERICA = "192.0.2.2";
    private static final String OFFICE = "192.0.2.3";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void clientsGetTheClosestLoadBalancerThatIsAlive() throws Exception {
        int port = Ports.any();
        Dig dig = new Dig(port);
        Site site = new Site(rig, directory);
        Site.Balancer server = site.balancer(config -> {
            ObjectNode dns = dns(config, "europe", EUROPE).put("zone", ZONE).put("address", "127.0.0.1:" + port);
            dns.withArray("public-addresses").add("2001:db8::1");
            ObjectNode networks = dns.putObject("client-networks").put("office", "10.1.0.0/16");
            networks.putArray("america")
                    .add("10.0.0.0/8")
                    .add("2001:db8:a::/48")
                    .add("127.0.0.2");
        });
        LoadBalancer america = embedded(site, "america", AMERICA);
        LoadBalancer office = embedded(site, "office", OFFICE);
        dig.await(ZONE, EUROPE, AMERICA, OFFICE);

        assertAnswer(dig, "10.1.2.0/24", 16, OFFICE);
        assertAnswer(dig, "10.2.2.0/24", 15, AMERICA);
        assertAnswer(dig, "10.200.0.0/24", 9, AMERICA);
        assertAnswer(dig, "10.0.0.0/8", 16, AMERICA);
        assertAnswer(dig, "2001:db8:a:100::/56", 48, AMERICA);
        assertAnswer(dig, "11.0.0.0/24", 8, EUROPE, AMERICA, OFFICE);
        // Resolvers shorten an IPv4-mapped subnet to this one.
        assertAnswer(dig, "::/56", 3, EUROPE, AMERICA, OFFICE);
        assertAnswer(dig, "0.0.0.0/0", 0, EUROPE, AMERICA, OFFICE);
        for (String option : new String[] {"+noedns", "+tcp", "+subnet=0", "+subnet=::/0"}) {
            assertThat(dig.ask("-b", "127.0.0.2", "+short", option, ZONE))
                    .as(option)
                    .isEqualTo(AMERICA);
        }
        String subnet = "+subnet=10.1.2.0/24";
        assertThat(dig.ask(ZONE)).doesNotContain("CLIENT-SUBNET");
        assertThat(dig.ask(subnet, "+tcp", ZONE, "AAAA")).contains("AAAA 2001:db8::1", "/24/16");
        assertThat(dig.ask(subnet, "nothing." + ZONE)).contains("NXDOMAIN", "/24/0");
        assertThat(dig.ask(subnet, ZONE, "MX")).contains("ANSWER: 0", "/24/0");
        assertThat(dig.ask(subnet, ZONE, "NS")).contains("ANSWER: 1", "/24/0");
        assertThat(dig.ask("+ednsopt=8:000107000b", ZONE)).contains("FORMERR", "udp: 1232");

        office.close();
        Waiting.until(
                "the enclosing network applies",
                () -> dig.ask("+short", subnet, ZONE).equals(AMERICA));
        Waiting.until("a warning", () -> server.admin().status().toString().contains("in the region office"));
        america.close();
        Waiting.until("any region serves", () -> dig.ask("+short", subnet, ZONE).equals(EUROPE));
        embedded(site, "office", OFFICE);
        Waiting.until(
                "the region is back", () -> dig.ask("+short", subnet, ZONE).equals(OFFICE));
    }

    /** Starts a load balancer in this JVM, because several processes would compete for the default listen port. */
    private LoadBalancer embedded(Site site, String region, String address) throws Exception {
        ObjectNode config = site.member(0);
        dns(config, region, address);
        config.withObject("/load-balancer-config")
                .put("state-dir", directory.resolve(region).toString());
        return rig.closing(LoadBalancer.start(
                Site.load(site.write(region + ".json", config), Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), Ports.listen(), Ports.listen())));
    }

    private static void assertAnswer(Dig dig, String subnet, int scope, String... addresses) {
        // On a busy machine, a late heartbeat can remove a load balancer from the answers for a moment.
        Waiting.until(subnet + " gets its region with the scope " + scope, () -> {
            String response = dig.ask("+subnet=" + subnet, ZONE);
            return response.contains("CLIENT-SUBNET: " + subnet + "/" + scope + " ")
                    && response.contains("ANSWER: " + addresses.length)
                    && Stream.of(addresses).allMatch(response::contains);
        });
    }

    private static ObjectNode dns(ObjectNode config, String region, String address) {
        ObjectNode dns = config.putObject("load-balancer-config").putObject("dns");
        dns.putArray("public-addresses").add(address);
        return dns.put("region", region).put("max-stop-wait", "0s");
    }
}
