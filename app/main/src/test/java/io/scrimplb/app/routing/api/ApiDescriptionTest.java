package io.scrimplb.app.routing.api;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.demo.Demo;
import io.scrimplb.app.platform.process.GeneratedPage;
import io.scrimplb.testing.Part;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
class ApiDescriptionTest {
    private static final Pattern ADDRESS = Pattern.compile("console +(http\\S+)");

    @Test
    void everyResourceOfALoadBalancerIsDescribedAndAnswersSo() throws Exception {
        assumeModules(FLEET);
        StringWriter said = new StringWriter();
        List<String> differences = new ArrayList<>();
        try (Demo demo = Demo.start(new PrintWriter(said))) {
            Matcher address = ADDRESS.matcher(said.toString());
            assertThat(address.find()).isTrue();
            DescribedApi api = new DescribedApi(URI.create(address.group(1)));
            ApiReference reference = new ApiReference(api);
            GeneratedPage.assertCurrent("api-calls.md", reference.markdown());
            for (DescribedApi.Operation operation : api.operations()) {
                String difference = api.difference(operation);
                if (!difference.isEmpty()) {
                    differences.add(operation + " " + difference);
                }
            }
        }
        assertThat(differences).isEmpty();
    }
}
