package io.scrimplb.app.main.cli;

import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.membership.trust.ClusterSecret;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp config secret}, which generates a cluster secret. */
record SecretCommand(CommandContext context) {
    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "secret",
                "Prints a new cluster secret, or rotates the current one.",
                "",
                "You need this only to set the secret yourself: 'scrimp lb' generates one,",
                "and 'scrimp invite' adds machines without it.",
                "",
                "Example:  scrimp config secret > secret.txt",
                "          SCRIMP_CLUSTER_SECRET_FILE=secret.txt scrimp lb",
                "",
                "Anyone who has the secret can do anything in the cluster. To limit what a",
                "backend may do, invite it instead: scrimp invite --help");
        return CommandSpecs.setAction(spec, () -> {
            context.out().println(ClusterSecret.generate().reveal());
            context.printHint("Give this secret to every member: as cluster-secret in its configuration, as"
                    + " SCRIMP_CLUSTER_SECRET, or in a file named by SCRIMP_CLUSTER_SECRET_FILE. This command"
                    + " does not save the secret.");
            return ExitCode.OK;
        });
    }
}
