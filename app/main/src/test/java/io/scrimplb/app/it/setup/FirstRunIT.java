package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands of the first page, on two hosts, with no file anywhere. */
@Tag(Part.NETWORK)
class FirstRunIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @Test
    void oneCommandOnEachOfTwoHostsIsEnough(@TempDir Path empty) throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("public", 1);
        fabric.server("blog", 11);
        rig.applications(fabric, "blog", "hello=8081");

        String state = empty.resolve("state").toString();
        Scrimp lb = rig.scrimp("lb")
                .environment("STATE_DIRECTORY", state)
                .under(fabric.on("public"))
                .in(empty)
                .start();
        lb.awaitLog("load balancer ready");
        Scrimp invite = rig.scrimp("invite")
                .environment("STATE_DIRECTORY", state)
                .under(fabric.on("public"))
                .in(empty)
                .run();
        String pasted = invite.stdout().get(0).replaceFirst("^scrimp ", "") + " --app blog=8081,blog.example.com";
        rig.scrimp(pasted.split(" ")).under(fabric.on("blog")).in(empty).start();
        Waiting.until(
                "the application answers at port 80",
                () -> fabric.output(
                                "public", "curl", "-s", "-m", "10", "-H", "Host: blog.example.com", "http://127.0.0.1/")
                        .equals("hello"));

        // The command waits two seconds, and on a busy machine the first answer of the admin address may take longer.
        fabric.output("public", "curl", "-s", "-m", "30", "http://127.0.0.1:9494/healthz");
        Scrimp healthy =
                rig.scrimp("healthcheck").under(fabric.on("public")).in(empty).run();
        assertThat(healthy.awaitExit()).as(healthy.report()).isZero();
        lb.signal("INT");
        assertThat(lb.awaitExit()).isZero();
        Scrimp gone =
                rig.scrimp("healthcheck").under(fabric.on("public")).in(empty).run();
        assertThat(gone.awaitExit()).as(gone.report()).isEqualTo(1);
        assertThat(gone.stderr()).hasSize(1);
    }
}
