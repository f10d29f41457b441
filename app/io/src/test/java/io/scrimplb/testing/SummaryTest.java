package io.scrimplb.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SummaryTest {
    @Test
    void countsTheTestsOfThisBuildByOutcomeAndReason(@TempDir Path project) throws Exception {
        for (String reports : new String[] {"a/target/surefire-reports", "b/c/d/target/failsafe-reports"}) {
            Files.writeString(Files.createDirectories(project.resolve(reports)).resolve("TEST-A.xml"), """
                    <testsuite>
                      <testcase/><testcase/><testcase/><testcase><failure/></testcase><testcase><error/></testcase>
                      <testcase><skipped message="slow"/></testcase><testcase><skipped message="slow"/></testcase>
                      <testcase><skipped>org.opentest4j.TestAbortedException:
                        Assumption failed: needs root
                        at a.B.c</skipped></testcase>
                    </testsuite>""");
        }
        Files.createFile(project.resolve("b/pom.xml"));
        Files.createFile(project.resolve("b/c/pom.xml"));

        assertThat(Summary.of(project, 0))
                .containsExactly(
                        "Tests: 6 passed, 4 failed, 6 skipped.", "     4 skipped: slow", "     2 skipped: needs root");
        assertThat(Summary.of(project, Long.MAX_VALUE)).isEmpty();
    }
}
