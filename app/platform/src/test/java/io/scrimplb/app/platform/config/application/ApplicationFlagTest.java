package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApplicationFlagTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "blog blog=",
                "blog=3000 blog=3000",
                "db=5432/tcp@8500 db=5432/tcp@8500",
                "www=www.example.com www=,www.example.com",
                "www=1.example.com/a,b.test/a www=,1.example.com/a,b.test/a",
                "nas=https://nas.lan/,a.test nas=https://nas.lan:443,a.test",
                "nas=http://[::1]:81@8080 nas=http://[::1]:81@8080",
                "api=unix:/run/a,a.test api=unix:/run/a,a.test"
            })
    void aChangeMayLackItsTargetOrHaveAUrl(String written, String canonical) {
        assertThat(ApplicationFlag.parseChange(written).text()).isEqualTo(canonical);
        assertThat(ApplicationFlag.parseChange(canonical).text()).isEqualTo(canonical);
    }

    @Test
    void theCertificateOfAUrlHasToBeForItsHost() {
        var application = TestFlags.toConfig(ApplicationFlag.parse("nas=https://nas.lan:5001,nas.example.com"));

        assertThat(application.protocol().label()).isEqualTo("https");
        assertThat(application.options().backendTls().serverName()).isEqualTo("nas.lan");
    }

    @Test
    void readsPortAndDomains() {
        assertThat(ApplicationFlag.parse("blog=8081,blog.example.com@8443,www.blog.example.com"))
                .isEqualTo(new ApplicationFlag(
                        "blog",
                        "8081",
                        Optional.empty(),
                        Optional.of(8443),
                        List.of("blog.example.com", "www.blog.example.com"),
                        List.of()));
        assertThat(ApplicationFlag.parse("web=80"))
                .isEqualTo(new ApplicationFlag("web", "80", Optional.empty(), Optional.empty(), List.of(), List.of()));
        assertThat(ApplicationFlag.parse("any=80,@8080")).isEqualTo(ApplicationFlag.parse("any=80@8080"));
    }

    @Test
    void readsTheProtocol() {
        assertThat(ApplicationFlag.parse("db=5432/tcp@8500"))
                .isEqualTo(new ApplicationFlag(
                        "db", "5432", Optional.of(ApplicationProtocol.TCP), Optional.of(8500), List.of(), List.of()));
        assertThat(ApplicationFlag.parse("api=50051/h2c,api.example.com").protocol())
                .contains(ApplicationProtocol.H2C);
    }

    @Test
    void readsPathsAndAHost() {
        Application wiki =
                TestFlags.toConfig(ApplicationFlag.parse("wiki=10.0.0.7:8082/https,a.test/wiki,b.test/wiki"));

        assertThat(wiki.domains()).containsExactly("a.test", "b.test");
        assertThat(wiki.paths()).containsExactly("/wiki");
        assertThat(wiki.host()).isEqualTo("10.0.0.7");
        assertThat(wiki.applicationPort()).isEqualTo(8082);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a=80",
                "a=80,/x,/y",
                "a=[::1]:80/h2c@8443,a.test/x,a.test/",
                "a=./site,a.test",
                "a=unix:/run/a.sock",
                "a=1/tcp@8500"
            })
    void itsTextMeansTheSame(String written) {
        ApplicationFlag flag = ApplicationFlag.parse(written);

        assertThat(TestFlags.toConfig(ApplicationFlag.parse(flag.text()))).isEqualTo(TestFlags.toConfig(flag));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "blog | expected NAME=PORT[,DOMAIN[/PATH]]... such as blog=8081,blog.example.com, or NAME=PORT/tcp@LISTEN-PORT such as db=5432/tcp@8500, not \"blog\"",
                "db=5432/tcp | a tcp application needs its own port on the load balancer: write"
                        + " db=5432/tcp@PORT, with a PORT such as 8500",
                "db=5432/tcpp@8500 | unknown protocol \"tcpp\" (did you mean \"tcp\"?)",
                "a=1@80,a@81 | an application can have only one listen port, not 80 and 81; use --app"
                        + " twice with two names",
                "blog=x | must be a port from 1 to 65535, not \"x\"",
                "a=1,a@80,b@81 | an application can have only one listen port, not 80 and 81; use --app"
                        + " twice with two names",
                "a=1,a.test/x,b.test | an application must have the same paths on all its domains; list every"
                        + " combination of domain and path, or define two applications",
                "a=1, | must be a domain such as www.example.com or *.example.com, not \"\""
            })
    void reportsInvalidFlags(String flag, String message) {
        assertThatThrownBy(() -> ApplicationFlag.parse(flag)).hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource({
        "[2001:DB8:0:0:0:0:0:1], [2001:db8::1]",
        "[1:0:0:2:0:0:0:3], [1:0:0:2::3]",
        "[1:0:0:2:3:0:0:4], [1::2:3:0:0:4]",
        "[1:0:2:3:4:5:6:7], [1:0:2:3:4:5:6:7]",
        "[0::1], [::1]",
        "[1::0], [1::]",
        "[::ffff:1.2.3.4], 1.2.3.4"
    })
    void anAddressIsNormalizedAsInAUrl(String written, String host) {
        assertThat(TestFlags.toConfig(ApplicationFlag.parse("a=[::1]:80," + written))
                        .domains())
                .containsExactly(host);
        assertThat(ApplicationFlag.parseChange("a=" + written + "/b").routes()).containsExactly(host + "/b");
    }

    @Test
    void aMistypedPortIsCalledAPort() {
        assertThatThrownBy(() -> ApplicationFlag.parseChange("blog=3ooo,blog.example.com"))
                .hasMessage("must be a port from 1 to 65535, not \"3ooo\"");
        assertThatThrownBy(() -> ApplicationFlag.parseChange("blog=2024-site")).hasMessageContaining("./2024-site");
    }
}
