package io.scrimplb.app.routing.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** The leases as they are kept in the state directory. */
class LeaseCodecTest {
    private static final String ID = "blog@10.0.0.7:8081";
    private static final String LEASE = """
            {"id":"%s","version":3,"length-ms":60000,"left-ms":45000,"by":"alice","told":{"v":1,"type":"knowledge",\
            "revision":0,"advertise-address":"10.0.0.7","applications":[{"name":"blog","domains":["blog.test"],"paths":["/"],\
            "listen-port":443,"application-port":8081,"protocol":"http","weight":100}],"member":"%s"}}""".formatted(ID, UUID.nameUUIDFromBytes(ID.getBytes(StandardCharsets.UTF_8)));

    private final LeaseCodec codec = new LeaseCodec();

    @Test
    void theFileKeepsItsShape() {
        String file = "{\"v\":1,\"leases\":[" + LEASE + "],\"ended\":{\"shop@10.0.0.8:80\":2}}";

        List<LeaseEntry> read = codec.read(file, 7).orElseThrow();

        assertThat(codec.write(read, UnaryOperator.identity(), 7)).isEqualTo(file);
    }

    @Test
    void aLeaseThatCannotBeReadIsLeftOut() {
        String file = "{\"v\":1,\"leases\":[{}," + LEASE.replace("\"10.0.0.7\"", "\"host.test\"") + "," + LEASE + "]}";

        assertThat(codec.read(file, 0).orElseThrow()).extracting(LeaseEntry::id).containsExactly(ID);
    }

    @Test
    void anotherVersionIsNotRead() {
        assertThat(codec.read("{\"v\":2,\"leases\":[" + LEASE + "]}", 0)).isEmpty();
    }
}
