package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigSetCommandTest {
    @TempDir
    Path directory;

    private final Map<String, String> environment = new HashMap<>();
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private Path file;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {}                                                            | lb-engine            | off
            {load-balancer-config: {docker: true}}                        | lb-engine            | default
            {load-balancer-config: {docker: "True"}}                      | lb-engine            | default
            {load-balancer-config: {docker: true}}                        | backend-engine       | off
            {backend-config: {docker: {socket: "unix:/run/a b.sock"}}}    | backend-engine       | unix:/run/a b.sock
            {backend-config: {docker: {enabled: false, socket: /a.sock}}} | backend-engine       | off
            """)
    void answersThePackageScriptsWithASingleValue(String text, String query, String answer) throws IOException {
        write("scrimp.yaml", text);

        assertThat(run("config show --query " + query)).as(err.toString()).isZero();

        assertThat(out.toString().lines()).containsExactly(answer);
    }

    @Test
    void savesFlagsWhereConfigShowSeesThemAndKeepsCommentsAndPermissions() throws IOException {
        write("scrimp.json", """
                // First comment
                {
                  "load-balancer-config": {
                    // Second comment
                  }
                }
                """);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));

        assertThat(run("config set lb --acme me@example.com")).isZero();
        assertThat(run("config set lb --docker")).isZero();

        assertThat(shown())
                .contains(
                        "acme.email = me@example.com  # " + file,
                        "acme.agree-to-terms = true",
                        "docker.enabled = true");
        assertThat(file).content().contains("// First comment", "// Second comment");
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
        assertThat(directory.toFile().list()).containsExactly("scrimp.json");
    }

    @Test
    void addsToListsInsteadOfReplacingThem() throws IOException {
        write("scrimp.yaml", """
                provider: manual
                provider-config: {addresses: 10.0.0.1}
                backend-config:
                  docker: {labels: [traefik]} # Comment
                """);

        assertThat(run("config set backend --join 10.0.0.2 --join 10.0.0.1 --docker virtual-host"))
                .isZero();

        assertThat(file).content().contains("10.0.0.2", "[traefik, virtual-host]", "# Comment");
        assertThat(file).content().containsOnlyOnce("10.0.0.1");
    }

    @ParameterizedTest
    @CsvSource({"true", "'{trust-images: true}'"})
    void turnsDockerOffHoweverItIsWritten(String docker) throws IOException {
        write("scrimp.yaml", "load-balancer-config:\n  docker: " + docker + "\n");

        assertThat(run("config set lb --no-docker")).isZero();

        assertThat(shown()).contains("docker.enabled = false");
    }

    @Test
    void changesTheFileToWhichALinkLeads() throws IOException {
        Path real = Files.writeString(directory.resolve("real"), "cluster-name: one\n");
        file = Files.createSymbolicLink(directory.resolve("scrimp.yaml"), real);

        assertThat(run("config set backend --tunnel off")).isZero();

        assertThat(file).isSymbolicLink();
        assertThat(real).content().contains("tunnel");
    }

    @ParameterizedTest
    @CsvSource({
        "lb --docker caddy, 3, --docker",
        "lb --join 10.0.0.1, 3, would be replaced by --join HOST",
        "lb --acme new@example.com, 3, SCRIMP_ACME_EMAIL",
        "lb --join scrimp-invite-abc, 2, only once",
        "backend --acme me@example.com, 2, applies only to a load balancer",
        "lb, 2, nothing to save",
        "proxy --docker, 2, lb or backend"
    })
    void leavesTheFileAloneIfAFlagCannotBeSaved(String arguments, int exitCode, String message) throws IOException {
        String text = "provider: file\nprovider-config: {path: /var/lib/seeds.json}\n";
        write("scrimp.yaml", text);
        environment.put("SCRIMP_ACME_EMAIL", "old@example.com");
        environment.put("SCRIMP_ACME_AGREE_TO_TERMS", "true");

        assertThat(run("config set " + arguments)).isEqualTo(exitCode);

        assertThat(err.toString()).contains(message);
        assertThat(file).hasContent(text);
        assertThat(directory.toFile().list()).containsExactly("scrimp.yaml");
    }

    private void write(String name, String text) throws IOException {
        file = Files.writeString(directory.resolve(name), text);
    }

    private String shown() {
        assertThat(run("config show")).as(err::toString).isZero();
        return out.toString();
    }

    private int run(String command) {
        out.getBuffer().setLength(0);
        return new ScrimpProgram(
                        new DefaultRoleRunner(new PrintWriter(out)),
                        environment,
                        List.of(file),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        () -> false)
                .run(command.split(" "));
    }

    @Test
    void wildcardsAreAddedWithOrWithoutTheirStar() throws IOException {
        write("scrimp.json", "{}");

        assertThat(run("config set lb --acme --wildcard Example.com")).isZero();
        assertThat(run("config set lb --wildcard *.example.org")).isZero();
        assertThat(run("config set lb --wildcard com")).isEqualTo(2);

        assertThat(file).content().containsSubsequence("delegated-wildcards", "*.example.com", "*.example.org");
    }

    @Test
    void httpsNeedsNoEmailAddress() throws IOException {
        write("scrimp.json", "{}");

        assertThat(run("config set lb --acme --docker")).isZero();

        assertThat(file).content().contains("agree-to-terms").doesNotContain("email");
    }
}
