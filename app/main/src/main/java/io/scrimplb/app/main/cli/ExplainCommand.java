package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.routing.api.ExplainReport;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;

/** {@code scrimp explain}. */
final class ExplainCommand implements Callable<Integer> {
    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;
    private final PositionalParamSpec url;
    private final OptionSpec method;
    private final OptionSpec headers;
    private final OptionSpec client;
    private final OptionSpec json;

    ExplainCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "explain",
                "Says what the load balancer would do with a request, and why.\nShows port, certificate,"
                        + " route, filters, and the endpoints that may get it. Sends no request.",
                this,
                "",
                "Example:  scrimp explain https://blog.example.com/posts",
                "          scrimp explain blog.example.com -H 'Cookie: session=7'",
                "",
                "Exit code 0 means that an application gets the request, 1 that it does not.");
        this.flags = new ConfigFlags(spec).withProcessAddress();
        this.url = PositionalParamSpec.builder()
                .paramLabel("URL")
                .type(String.class)
                .arity("1")
                .description("http://, https://, tcp:// or udp://. Without it, http:// is meant")
                .build();
        this.method = OptionSpec.builder("-X", "--method")
                .paramLabel("METHOD")
                .type(String.class)
                .description("Default: GET")
                .build();
        this.headers = OptionSpec.builder("-H", "--header")
                .paramLabel("'NAME: VALUE'")
                .type(List.class)
                .auxiliaryTypes(String.class)
                .description("Header of the request. Repeatable")
                .build();
        this.client = OptionSpec.builder("--client")
                .paramLabel("ADDRESS")
                .type(String.class)
                .description("IP address of the client. Default: 127.0.0.1")
                .build();
        this.json = OptionSpec.builder("--json")
                .description("Prints the answer of the admin API")
                .build();
        spec.addPositional(url);
        List.of(method, headers, client, json).forEach(spec::addOption);
    }

    CommandSpec spec() {
        return spec;
    }

    @Override
    public Integer call() throws Exception {
        String target = target();
        ProcessApi process = ProcessApi.find(context.locate(flags));
        JsonNode explanation = process.find(target)
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.FAILURE,
                        process.address() + " is no load balancer of this version; run this where one runs, or name its"
                                + " address with --admin-address"));
        ExplainReport report = ProcessApi.bind(explanation, ExplainReport.class);
        if (json.getValue() == null) {
            new ExplainText(context.out()).print(report);
        } else {
            context.out().println(explanation.toPrettyString());
        }
        return report.served() ? ExitCode.OK : ExitCode.FAILURE;
    }

    private String target() {
        String asked = url.getValue();
        String by = method.getValue();
        List<String> given = headers.getValue();
        List<String> lines = given == null ? List.of() : given;
        try {
            HypotheticalRequest.of(asked, by == null ? "GET" : by, lines, InetAddress.getLoopbackAddress());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), CommandSpecs.oneLine(e), e);
        }
        StringBuilder target = new StringBuilder("/api/v1/explain?url=").append(encoded(asked));
        append(target, "method", by);
        append(target, "client", client.getValue());
        lines.forEach(line -> append(target, "header", line));
        return target.toString();
    }

    private static void append(StringBuilder target, String name, @Nullable String value) {
        if (value != null) {
            target.append('&').append(name).append('=').append(encoded(value));
        }
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
