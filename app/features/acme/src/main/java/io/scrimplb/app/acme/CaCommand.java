package io.scrimplb.app.acme;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.acme.local.LocalCa;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.io.Json;
import java.util.Base64;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;

/** {@code scrimp certs ca} prints the root certificate on standard output, and the instructions on standard error. */
final class CaCommand {
    private static final String INSTRUCTIONS = """
            This root is valid only for local names, such as blog.localhost and nas.lan.
            Save it with 'scrimp certs ca > scrimp.crt', and trust it on each client:
              Debian, Ubuntu   sudo cp scrimp.crt /usr/local/share/ca-certificates/ && sudo update-ca-certificates
              Fedora, Arch     sudo trust anchor scrimp.crt
              macOS            sudo security add-trusted-cert -d -k /Library/Keychains/System.keychain scrimp.crt
              Windows          certutil -user -addstore Root scrimp.crt
              Chrome on Linux  import it at chrome://certificate-manager
              Firefox          import it under Settings, Certificates, Authorities
              Android          install it under Settings, Security, as a CA certificate
              iOS              install it as a profile, then enable it under Certificate Trust Settings
              curl             curl --cacert scrimp.crt https://blog.localhost
            """;

    private final CommandContext context;

    CaCommand(CommandContext context) {
        this.context = context;
    }

    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "ca",
                "Prints the root certificate for local names, and how to trust it.",
                "",
                "Example:  scrimp certs ca > scrimp.crt",
                "",
                "The root is created if there is none. From then on, names such as blog.localhost",
                "and nas.lan are served over HTTPS, even without --acme.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        BooleanSupplier replace = CommandSpecs.flag(
                spec, "Discards the root and creates a new one, which every client must trust again", "--replace");
        return CommandSpecs.setAction(spec, () -> {
            JsonNode answer = context.loadBalancer(flags)
                    .post(LocalCa.RESOURCE + "?replace=" + replace.getAsBoolean(), Json.object());
            LocalCa.Published root = ProcessApi.bind(answer, LocalCa.Published.class);
            context.out()
                    .println(Pem.block("CERTIFICATE", Base64.getDecoder().decode(root.certificate()))
                            .strip());
            context.err().println(INSTRUCTIONS + "Its SHA-256 fingerprint is " + root.fingerprint());
            if (replace.getAsBoolean()) {
                context.err().println("Remove the previous root from every client.");
            }
            return ExitCode.OK;
        });
    }
}
