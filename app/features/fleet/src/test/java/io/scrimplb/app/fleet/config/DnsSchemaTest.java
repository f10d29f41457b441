package io.scrimplb.app.fleet.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.FleetModule;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.membership.Role;
import java.nio.file.Path;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DnsSchemaTest {
    private static final Loading.Factory LOADING = new Loading.Factory(new ConfigSchema(new FleetModule().sections()));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        dns: {address: "0.0.0.0:53"}                                        | dns.zone: is required with 'address'
        dns: {zone: a.test}                                                 | dns.zone: has no effect
        dns: {zone: a.test, address: "ns.test:53"}                          | must be an IPv4 or IPv6 address
        dns: {zone: a.test, address: "[::]:53", names: [ba.test]}           | ba.test is not in the zone
        dns: {zone: a.test, address: "[::]:53", name-servers: [ns.a.test]}  | the name server is in the zone
        dns: {public-addresses: 0.0.0.0}                                    | clients cannot connect to
        dns: {zone: a.test, update: {provider: hetzner}}                    | update.token: is required
        dns: {zone: a.test, update: {provider: hetzner, token: "hush now"}} | without spaces
        dns: {zone: a.test, update: {provider: hetzner, token: t, zone: b.test}} | does not contain the name a.test
        dns: {zone: a.test, update: {provider: rfc2136, server: "b:53", key-name: k, key-secret: hush!}} | must be Base64
        dns: {zone: a.test, names: [b.a.test], update: {provider: hetzner, token: t}} | has no effect unless 'address' is set
        dns: {zone: a.test, address: "[::]:53", records: [{name: www, type: TXT, value: x}]} | a fully qualified name in the zone
        dns: {zone: a.test, address: "[::]:53", records: [{name: a.test, type: cname, value: b.test}]} | alongside a CNAME
        dns: {zone: a.test, address: "[::]:53", records: [{name: a.test, type: mx, value: b.test}]} | the form 10 mail
        dns: {zone: a.test, address: "[::]:53", records: [{name: a.test, type: mx, value: 70000 b.test}]} | 65535
        dns: {zone: a.test, address: "[::]:53", records: [{name: a.test, type: caa, value: b.test}]} | the form 0 issue
        dns: {zone: a.test, address: "[::]:53", records: [{name: a.test, type: txt}]} | value
        dns: {region: "far east"}                                           | is not a valid name
        dns: {client-networks: {eu: 10.0.0.0/8}}                            | has no effect unless 'address' is set
        dns: {zone: a.test, address: "[::]:53", client-networks: {eu: [10.0.0.0/33]}} | must be a network
        dns: {zone: a.test, address: "[::]:53", client-networks: {eu: 10.0.0.0/8, us: 10.0.0.1/8}} | 10.0.0.0/8 under both eu and us
        virtual-ip: {address: 192.0.2.1/24}                                 | interface: is required unless 'hook' is set
        virtual-ip: {address: 192.0.2.1/33, interface: eth0}                | 32
        virtual-ip: {address: 192.0.2.1, interface: "eth0 label x"}         | name of a network interface
        virtual-ip: {address: [], interface: eth0}                          | is empty
        """)
    void aMistakeGetsOneLineWithoutSecrets(String yaml, String expected, @TempDir Path directory) {
        assertThat(LOADING.text(directory, "lb.yaml", "load-balancer-config:\n  " + yaml)
                        .as(Role.LOAD_BALANCER)
                        .problems())
                .singleElement()
                .asString()
                .contains(expected)
                .doesNotContain("hush");
    }

    @ParameterizedTest
    @CsvSource({"65, 1, more than 64 regions", "1, 10001, more than 10000"})
    void regionsAndClientNetworksAreLimited(int regions, int networks, String expected, @TempDir Path directory) {
        StringJoiner yaml = new StringJoiner(", ", "dns: {zone: a.test, address: '[::]:53', client-networks: {", "}}");
        for (int region = 0; region < regions; region++) {
            String format = "'fd00:" + region + ":%x::/48'";
            yaml.add("r" + region + ": "
                    + IntStream.range(0, networks).mapToObj(format::formatted).toList());
        }
        aMistakeGetsOneLineWithoutSecrets(yaml.toString(), expected, directory);
    }
}
