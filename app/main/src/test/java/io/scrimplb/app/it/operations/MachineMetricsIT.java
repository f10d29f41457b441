package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Tag(Part.SCENARIOS)
class MachineMetricsIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aLoadBalancerExportsTheLoadOfABackendUntilItDies() throws Exception {
        Site site = new Site(rig, directory);
        Admin admin = site.balancer().admin();
        Scrimp backend = site.backend("blog", Ports.any(), "blog.test", Ports.listen());

        Waiting.until("the load is exported", () -> series(admin).size() == 6);
        assertThat(series(admin))
                .allMatch(line -> line.matches("\\w+\\{address=\"127.0.0.1\",machine=\"[\\w.-]+\"} \\S+"));

        backend.kill();
        Waiting.until("the series are removed", () -> series(admin).isEmpty());
    }

    @Test
    void aLoadBalancerThatHostsApplicationsExportsItsOwnMachine() throws Exception {
        Site site = new Site(rig, directory);
        Admin admin = new Admin(Ports.any());
        Path file = site.write("lb.json", site.member(admin.port()));
        admin.awaitStarted(
                rig.scrimp("lb", "-c", file.toString(), "--app", "blog=" + Ports.any() + ",blog.test@" + Ports.listen())
                        .start());

        Waiting.until("the load is exported", () -> series(admin).size() == 6);
    }

    private static List<String> series(Admin admin) throws IOException {
        return admin.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith("scrimp_machine_"))
                .toList();
    }
}
