package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.monitoring.alert.TestAlert;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code scrimp test-alert}. The running process sends the alert, because its variables, adopted settings and
 * network may differ from those of the command.
 */
public final class TestAlertCommand {
    private final CommandContext context;

    public TestAlertCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "test-alert",
                "Sends a test alert to each webhook.\nA load balancer alerts about every problem in its status. A backend"
                        + " with its own webhook alerts when it has reached no load balancer for a minute.",
                "",
                "Example:  scrimp test-alert",
                "",
                "To add a webhook, put this in the configuration file, and run 'scrimp reload':",
                "  \"alerts\": {\"webhooks\": [\"https://ntfy.sh/SECRET-TOPIC\"]}",
                "Or start the process with SCRIMP_ALERTS_WEBHOOKS=https://ntfy.sh/SECRET-TOPIC.",
                "",
                "Exits with 0 only if there is a webhook, and all webhooks accept the alert.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(
                spec, () -> send(ProcessApi.find(context.loader().load(flags.request(Optional.empty())))));
    }

    private int send(ProcessApi process) {
        List<TestAlert.Delivery> deliveries = process.postIfThere("/api/v1/test-alert")
                .map(response -> ProcessApi.bind(response, TestAlert.Result.class))
                .orElseThrow(() -> new CommandFailure(
                        process.address() + " cannot send a test alert, because it runs an older version"))
                .webhooks();
        if (deliveries.isEmpty()) {
            throw new CommandFailure("the running process has no webhook; add \"alerts\": {\"webhooks\":"
                    + " [\"https://ntfy.sh/SECRET-TOPIC\"]} to its configuration file, and run 'scrimp reload'");
        }
        for (TestAlert.Delivery delivery : deliveries) {
            context.out()
                    .println(delivery.error()
                            .map(error -> "The test alert did not reach " + delivery.host() + ": " + error)
                            .orElse(delivery.host() + " has accepted the test alert."));
        }
        return deliveries.stream().allMatch(delivery -> delivery.error().isEmpty()) ? ExitCode.OK : ExitCode.FAILURE;
    }
}
