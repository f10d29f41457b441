package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.TestSettings;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnnouncementRequestTest {
    @Test
    void hasTheKeysOfAnApplicationAndAnAddress() throws Exception {
        AnnouncementRequest read = AnnouncementRequest.read("blog", """
            {"port": 8081, "domains": ["Blog.example.com"], "address": "fd00::7", "health": {"path": "/up"}}""");

        Application application = read.application();
        assertThat(application.name()).isEqualTo("blog");
        assertThat(application.applicationPort()).isEqualTo(8081);
        assertThat(application.domains()).containsExactly("blog.example.com");
        assertThat(TestSettings.text(application.options().settings())).contains("/up");
        assertThat(read.address())
                .hasValueSatisfying(
                        address -> assertThat(address.getHostAddress()).isEqualTo("fd00:0:0:0:0:0:0:7"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | the body is empty; send an application definition, such as {\"port\": 8080}",
                "[] | expected an object",
                "{\"port\": 1 | not valid JSON",
                "{} | port: is required",
                "{\"port\": 1, \"adress\": \"10.0.0.7\"} | adress: unknown key (did you mean \"address\"?)",
                "{\"port\": 1, \"address\": \"blog.test\"} | address: must be an IPv4 or IPv6 address",
                "{\"port\": 1, \"name\": \"wiki\"} | name: differs from \"blog\" in the path",
                "{\"port\": 1, \"protocol\": \"tcp\"} | listen-port: is required with protocol tcp",
                "{\"port\": 1, \"version\": \"${HOME}\"} | is not allowed, because this file must not read the environment",
            })
    void saysWhatIsWrong(String body, String message) {
        assertThatThrownBy(() -> AnnouncementRequest.read("blog", body))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        {'when': {'paths': '/a'}}, {'allow': '10.0.0.1'}      | filters[0]: has a condition but no filter
        {'when': {}, 'allow': '10.0.0.1'}                     | when: is empty; add one of domains
        {'when': null, 'allow': '10.0.0.1'}                   | when: is empty
        {'unless': [{'paths': []}], 'allow': '10.0.0.1'}      | paths is empty
        {'when': {'paths': '/a/*'}, 'deny': '10.0.0.1'}       | is a pattern
        {'when': {'suffixes': '*.php'}, 'respond': 404}       | such as .php
        {'when': {'headers': {'A': '*a*b*'}}, 'respond': 404} | at one or both ends
        {'when': {'headers': {'A': '**'}}, 'respond': 404}    | at one or both ends
        {'headers': {'response': {'status': '6xx'}}}          | a class such as 2xx
        {'headers': {'response': {'status': []}}}             | status is empty
        {'headers': {'request': {'status': 200}}}             | unknown key
        {'rewrite': {'host': '{host}'}}                       | must be a domain
        {'respond': 301}                                      | add a location
        {'respond': {'status': 200, 'location': '/a'}}        | 'location' needs the status 301
        {'respond': {'location': 'example.com'}}              | must begin with https://
        {'respond': {'location': 'https://a$request_uri'}}    | write {path}{query}
        {'redir': '/a'}                                       | use "respond" in an entry
{'rewrite': {}}                                       | add 'path' or 'host'
        {'rewrite': {'path': '/a/../b'}}                      | dot segment
        {'rewrite': {'host': 'a b'}}                          | rewrite.host
        """)
    void saysWhatIsWrongWithAFilter(String filters, String message) {
        saysWhatIsWrong("{\"port\": 1, \"filters\": [" + filters.replace('\'', '"') + "]}", message);
    }

    @Test
    void aRawConnectionHasNoPathToMatch() {
        saysWhatIsWrong("""
            {"port": 1, "protocol": "tcp", "listen-port": 2, "filters": [{"when": {"paths": "/a"}, "deny": "10.0.0.1"}]}""", "a condition on paths works only with HTTP");
    }

    /** Otherwise somebody with a token for one domain could take the CPU from the clients. */
    @Test
    void aLongListOfUnknownKeysCostsLittle() {
        String keys = IntStream.range(0, 2_000)
                .mapToObj(i -> "\"" + i + "x".repeat(90) + "\": 1")
                .collect(Collectors.joining(",", "{", "}"));
        Runnable refusal = () ->
                assertThatThrownBy(() -> AnnouncementRequest.read("blog", keys)).hasMessageContaining("more problems");
        refusal.run();

        // Unlike a time, the allocation is the same on every machine: 26 MB, and hundreds with a suggestion for each
        // key.
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        refusal.run();
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100_000_000);
    }

    @Test
    void takesCertificatesOfAnAuthorityButNoFileOfThisHost(@TempDir Path directory) throws Exception {
        String pem = TestCertificateAuthority.pem(
                TestCertificateAuthority.root("test").certificate());
        Path file = Files.writeString(directory.resolve("ca.pem"), pem);
        String body = "{\"port\": 1, \"protocol\": \"https\", \"backend-tls\": {\"ca\": \"%s\"}}";

        AnnouncementRequest read = AnnouncementRequest.read("blog", body.formatted(pem.replace("\n", "\\n")));

        assertThat(read.application().options().backendTls().ca()).contains("BEGIN CERTIFICATE");
        assertThatThrownBy(() -> AnnouncementRequest.read("blog", body.formatted(file)))
                .hasMessageContaining("must be certificates in PEM format");
    }
}
