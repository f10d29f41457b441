package io.scrimplb.proxy.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GitPushDetectorTest {
    @ParameterizedTest
    @CsvSource({
        "git/2.39.5,                 git-receive-pack, accept,          true",
        "git/2.39.5,                 git-upload-pack,  accept,          false",
        "git/2.39.5,                 git-receive-pack, x-forwarded-for, false",
        "git/2.39.5 (Apple Git-154), git-receive-pack, accept,          false",
        "git/2.47.3,                 git-receive-pack, accept,          false"
    })
    void onlyADirectPushOfDebiansGitHasToUseHttp1(String agent, String service, String header, boolean expected) {
        Map<String, String> fields =
                Map.of(":path", "/a.git/info/refs?service=" + service, "user-agent", agent, header, "x");

        assertThat(GitPushDetector.needsHttp1(name -> fields.getOrDefault(name, "")))
                .isEqualTo(expected);
    }
}
