package io.scrimplb.app.access.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code scrimp config validate} says about the usual mistakes with {@code auth} and {@code logins}. */
final class LoginMistakesTest {
    private static final Loading.Factory LOADING = new Loading.Factory(new ConfigSchema(List.of(new LoginSchema())));

    private static final String LOGINS = """
            logins: [{name: gate, url: 'http://10.0.0.5/', domains: ['*.a.test']},
                     {name: world, oidc: {issuer: 'https://b.test', client-id: c}, domains: ['*.a.test']}]""";

    @TempDir
    Path directory;

    private Loading file(String keys) {
        return LOADING.text(directory, "lb.yaml", "load-balancer-config: {" + keys + "}");
    }

    private List<String> notes(String domain, String auth) throws Exception {
        return file(LOGINS + ", static-backends: [{name: a, address: ['10.0.0.7:80'], domains: [" + domain
                        + "], filters: [{auth: {" + auth + "}}]}]")
                .load()
                .warnings();
    }

    @Test
    void aFilterThatWouldGive503IsNamedBeforeTheStart() throws Exception {
        assertThat(notes("x.a.test", "login: gate")).isEmpty();
        assertThat(notes("x.a.test", "login: world, groups: g")).isEmpty();
        assertThat(notes("x.a.test", "login: gat"))
                .singleElement()
                .asString()
                .contains("static-backends[0].filters[0]", "refers to the login gat,", "503");
        assertThat(notes("a.test", "login: gate").toString()).contains("outside its domains", "clients of a.test");
        assertThat(notes("x.a.test", "login: gate, groups: g").toString()).contains("work only with an 'oidc' login");
        assertThat(notes("x.a.test", "login: world").toString()).contains("would admit everyone");
        assertThat(file("filters: [{auth: {login: gate}}]").load().warnings().toString())
                .contains("refers to the login gate");
    }

    @Test
    void aFileWithHashesThatAllCanReadGetsOneNote() throws Exception {
        Loading loading =
                file("filters: [{auth: {users: {anna: '%1$s', bert: '%1$s'}}}]".formatted("$2b$10$" + "a".repeat(53)));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(directory.resolve("lb.yaml"), PosixFilePermissions.fromString("rw-r--r--"));

        assertThat(loading.load().warnings()).singleElement().asString().contains("auth.users.anna", "chmod o-r");
    }

    @Test
    void theAdviceLeadsToAFileThatWorks() {
        assertThat(file("logins: [{name: a, url: 'http://a/', domains: '*', issuer: x, redirect-uri: y}]")
                        .problems()
                        .toString())
                .contains("must list its domains explicitly", "belongs in \"oidc\"", "/callback at the provider");
        assertThat(file("filters: [{auth: {users: {anna: 'anna:$2y$05$abc'}}}]")
                        .problems()
                        .toString())
                .contains("only the part after the colon")
                .doesNotContain("abc");
    }
}
