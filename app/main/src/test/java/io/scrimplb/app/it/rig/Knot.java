package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The name server Knot with the zone example.com, which takes signed updates. */
public record Knot(String address, int port) {
    public static final String SECRET = "c2NyaW1wLXRlc3Qta2V5LW9mLXRoaXJ0eS10d28tYnl0ZXM=";

    /** The key {@code update} of a load balancer that writes here. */
    public String update(String secret) {
        return """
            "update": {"provider": "rfc2136", "zone": "example.com", "server": "%s:%d", "key-name": "scrimp", "key-secret": "%s"}
            """.formatted(address, port, secret);
    }

    /** The keys of {@code acme.dns} that write here. */
    public String provider() {
        return "\"provider\": \"rfc2136\", \"server\": \"%s:%d\", \"key-name\": \"scrimp\", \"key-secret\": \"%s\""
                .formatted(address, port, SECRET);
    }

    /**
     * Returns when it answers.
     *
     * @param host see {@link Fabric#on}; empty for this one
     */
    public Dig start(Rig rig, List<String> host, Path directory) throws IOException {
        Files.writeString(directory.resolve("example.com.zone"), """
            @ 60 SOA ns hostmaster 1 60 60 60 60
            @ 60 NS ns
            ns 60 A 127.0.53.1
            lb 60 A 192.0.2.99
            lb 60 TXT kept
            alias 60 CNAME lb
            _acme-challenge 60 TXT kept
            _acme-challenge.moved 60 CNAME proof
            _acme-challenge.guest 60 CNAME victim
            """);
        Path config =
                Files.writeString(directory.resolve("knot.conf"), """
            server:
              rundir: %1$s
              listen: %2$s@%4$d
              udp-workers: 1
              tcp-workers: 1
              background-workers: 1
            database:
              storage: %1$s
            key:
              - id: scrimp
                algorithm: hmac-sha256
                secret: %3$s
            acl:
              - id: scrimp
                key: scrimp
                action: update
            zone:
              - domain: example.com
                storage: %1$s
                acl: scrimp
            """.formatted(directory, address, SECRET, port));
        List<String> command = new ArrayList<>(host);
        command.addAll(List.of(Rig.find("knotd", "knot").toString(), "-c", config.toString()));
        Dig dig = new Dig(host, address, port);
        rig.installed("env", "coreutils", directory, Map.of(), command.toArray(String[]::new));
        dig.await("lb.example.com", "192.0.2.99");
        return dig;
    }
}
