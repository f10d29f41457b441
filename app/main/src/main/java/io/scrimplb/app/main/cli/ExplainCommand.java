package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.routing.api.ExplainReport;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Implements {@code scrimp explain}, which shows how a request would be handled. */
final class ExplainCommand {
    private final CommandContext context;

    ExplainCommand(CommandContext context) {
        this.context = context;
    }

    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "explain",
                "Shows what the load balancer would do with a request, and why.\nLists the port,"
                        + " certificate, route, filters and candidate endpoints. No request is sent.",
                "",
                "Example:  scrimp explain https://blog.example.com/posts",
                "          scrimp explain blog.example.com -H 'Cookie: session=7'",
                "",
                "Exits with 0 if the request would reach an application, and with 1 otherwise.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> url = CommandSpecs.argument(
                spec, "URL", "URL that starts with http://, https://, tcp:// or udp://. The default scheme is http://");
        Supplier<Optional<String>> method = CommandSpecs.option(spec, "METHOD", "Default: GET", "-X", "--method");
        Supplier<List<String>> headers = CommandSpecs.repeatable(
                spec, "'NAME: VALUE'", "Header of the request. Repeatable", text -> text, "-H", "--header");
        Supplier<Optional<String>> client =
                CommandSpecs.option(spec, "ADDRESS", "IP address of the client. Default: 127.0.0.1", "--client");
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints the JSON response of the admin API", "--json");
        return CommandSpecs.setAction(spec, () -> {
            String asked = url.get();
            List<String> lines = headers.get();
            try {
                HypotheticalRequest.of(asked, method.get().orElse("GET"), lines, InetAddress.getLoopbackAddress());
            } catch (IllegalArgumentException e) {
                throw new ParameterException(spec.commandLine(), CommandSpecs.oneLine(e), e);
            }
            StringBuilder target = new StringBuilder("/api/v1/explain?url=" + ProcessApi.encoded(asked));
            method.get().ifPresent(name -> target.append("&method=").append(ProcessApi.encoded(name)));
            client.get().ifPresent(address -> target.append("&client=").append(ProcessApi.encoded(address)));
            lines.forEach(line -> target.append("&header=").append(ProcessApi.encoded(line)));
            return explain(ProcessApi.find(context.locate(flags)), target.toString(), json.getAsBoolean());
        });
    }

    private int explain(ProcessApi process, String target, boolean json) {
        JsonNode explanation = process.find(target)
                .orElseThrow(() -> new CommandFailure(process.address()
                        + " is not a load balancer, or runs a different version; run this command on a load"
                        + " balancer, or select a load balancer with --admin-address"));
        ExplainReport report = ProcessApi.bind(explanation, ExplainReport.class);
        if (json) {
            context.out().println(explanation.toPrettyString());
        } else {
            new ExplainText(context.out()).print(report);
        }
        return report.served() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
