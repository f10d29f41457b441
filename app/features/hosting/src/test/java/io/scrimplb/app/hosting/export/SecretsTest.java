package io.scrimplb.app.hosting.export;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.ProblemList;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SecretsTest {
    private static final String FOR_A = "{when: {paths: /a}, headers: {request: {set: {X-Key: %s}}}}";
    private static final String FOR_B = FOR_A.replace("/a", "/b");
    private static final String MASK = "'********'";

    private final ProblemList problems = new ProblemList();

    private ConfigNode parse(String yaml) {
        return new DocumentParser("sites.yaml", problems).parse(yaml, true).orElseThrow();
    }

    private ConfigNode filters(String... entries) {
        return parse("filters: [" + String.join(", ", entries) + "]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "filters: [{headers: {request: {set: {Authorization: Bearer hush}}}}]",
                "filters: {headers: {request: {add: {X-Anything: '{user}:hush'}}}}",
                "filters: [{headers: {response: {set: {Set-Cookie: a=hush}}}}]",
                "filters: [{auth: {login: sso}, unless: [{headers: {X-Bypass: [hush, hush-too]}}]}]",
                "filters: [{when: {headers: {User-Agent: hush}}, respond: 204}]",
                "filters: [{auth: {client-ca: '-----BEGIN PRIVATE KEY----- hush'}}]",
                "header: ['X-Api-Key:  hush', 'X-Api-Key: hush-too']",
                "health: {path: '/health?token=hush'}",
                "[{name: a, header: 'X-Token: hush'}, {name: b, header: 'X-Token: hush-too'}]"
            })
    void aSecretIsLeftOutAndPutBackAndNeverInADifference(String yaml) {
        ConfigNode settings = parse(yaml);

        ConfigNode exported = Secrets.leftOut(settings);

        assertThat(NormalForm.of(exported).toString()).doesNotContain("hush");
        assertThat(Secrets.putBack(exported, Optional.of(settings), problems)).isEqualTo(settings);
        assertThat(SettingsDiff.between(Optional.empty(), Optional.of(NormalForm.of(settings))))
                .isNotEmpty()
                .noneMatch(line -> line.contains("hush"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "password: 'anna:$2y$04$hash'",
                "filters: [{auth: {users: {anna: $2y$04$hash}}}]",
                "header: ['X-Frame-Options: DENY', 'Access-Control-Allow-Credentials: true']",
                "filters: [{headers: {request: {set: {X-Forwarded-Proto: https, X-User: '{user}'}}}}]",
                "filters: [{when: {headers: {Authorization: '*'}}, respond: 403}]",
                "health: {path: '/health?full=1'}"
            })
    void hashesAndOrdinaryHeadersAreExported(String yaml) {
        assertThat(NormalForm.of(Secrets.leftOut(parse(yaml)))).isEqualTo(NormalForm.of(parse(yaml)));
    }

    @Test
    void aSecretFollowsItsFilter() {
        ConfigNode stored = filters(FOR_A.formatted("one"), FOR_B.formatted("two"));

        ConfigNode swapped =
                Secrets.putBack(filters(FOR_B.formatted(MASK), FOR_A.formatted(MASK)), Optional.of(stored), problems);

        assertThat(NormalForm.of(swapped))
                .isEqualTo(NormalForm.of(filters(FOR_B.formatted("two"), FOR_A.formatted("one"))));
    }

    @Test
    void aChangedFilterKeepsItsSecretUnlessAnotherCouldBeMeant() {
        ConfigNode wanted = filters(FOR_A.replace("/a", "/c").formatted(MASK));

        ConfigNode kept = Secrets.putBack(wanted, Optional.of(filters(FOR_A.formatted("one"))), problems);
        assertThat(NormalForm.of(kept).toString()).contains("one");
        assertThat(problems.list()).isEmpty();

        Secrets.putBack(wanted, Optional.of(filters(FOR_A.formatted("one"), FOR_B.formatted("two"))), problems);
        assertThat(problems.list()).singleElement().asString().contains("sites.yaml:1:", "unclear");
    }
}
