package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.routing.status.CertificateEntry;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp certs}, which lists the certificates of all load balancers. */
public final class CertsCommand {

    private record Listing(List<CertificateEntry> certificates) {}

    private final CommandContext context;

    public CertsCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "certs", "Lists the certificates, and says why any are missing.", "", "Example:  scrimp certs");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints JSON", "--json");
        return CommandSpecs.setAction(spec, () -> {
            JsonNode response = context.loadBalancer(flags).get("/api/v1/certificates");
            if (json.getAsBoolean()) {
                context.out().println(response.toPrettyString());
            } else {
                print(ProcessApi.bind(response, Listing.class).certificates());
            }
            return ExitCode.OK;
        });
    }

    private void print(List<CertificateEntry> certificates) {
        if (certificates.isEmpty()) {
            context.out()
                    .println("There are no certificates. To get them, " + Installation.CURRENT.flagAdvice("--acme")
                            + ".");
            return;
        }
        TextTable table = new TextTable("HOSTS", "SOURCE", "EXPIRES", "STATE");
        for (CertificateEntry certificate : certificates) {
            Instant end = certificate.notAfter();
            boolean selfSigned = certificate.source().equals(CertificateSource.SELF_SIGNED.label());
            String whenIssued = selfSigned ? "not trusted by clients" : "ok";
            table.addRow(
                    certificate.hosts().isEmpty() ? certificate.name() : String.join(", ", certificate.hosts()),
                    certificate.source(),
                    end == null ? "-" : LocalDate.ofInstant(end, ZoneOffset.UTC).toString(),
                    certificate.problem().or(certificate::note).orElse(end == null ? "not issued yet" : whenIssued));
        }
        table.lines().forEach(context.out()::println);
    }
}
