package io.scrimplb.app.model.schema;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A syntax error is reported in the line that has to be corrected. In the texts, ~ stands for the end of a line. */
class YamlMistakeTest {
    @ParameterizedTest
    @CsvSource(delimiter = '@', quoteCharacter = '`', textBlock = """
            port:3000~domains: a.test                       @ 1 @ a space is missing after ':'
            name: a~port:3000~~domains: a.test              @ 2 @ a space is missing after ':'
            name: a~port:3000~                              @ 2 @ a space is missing after ':'
            health:~  path:/up~  interval: 5s               @ 2 @ a space is missing after ':'
            filters:~  - respond:404~    when: {paths: /a}  @ 2 @ a space is missing after ':'
            allow:~  - ::1~  -10.0.0.1~port: 1              @ 3 @ a space is missing after '-'
            port 3000~domains: a.test                       @ 1 @ expected ':' after a key
            name: a~port 3000~domains: a.test               @ 2 @ expected ':' after a key
            name: a~domains: "a.test~port: 1~               @ 2 @ no closing quote
            name: 'a~port: 1~domains: 'a.test'              @ 1 @ no closing quote
            name: "a~port: 1~header: ["X: y"]~weight: 1     @ 1 @ no closing quote
            header: ["X: y]~port: 1~domains: "*.a.test"     @ 1 @ no closing quote
            allow: [10.0.0.1~port: 1~name: a                @ 1 @ '[' has no closing ']'
            name: a~health: {path: /up~port: 1              @ 2 @ '{' has no closing '}'
            allow: [~  "a",~  "b" "c"~]                     @ 3 @ expected ',' or ']'
            name: a~  port: 1                               @ 2 @ check the indentation
            name: "a~  b"~header: X: y                      @ 3 @ put the value in quotes
            page: |~  it's "here~ port: 1                   @ 3 @ the indentation does not match
            """)
    void theLineWithTheMistakeIsNamed(String text, int line, String message) {
        ProblemList problems = new ProblemList();

        assertThat(new DocumentParser("a.yaml", problems).parse(text.replace('~', '\n'), true))
                .isEmpty();

        assertThat(problems.list()).singleElement().satisfies(problem -> {
            assertThat(problem.origin().toString()).startsWith("a.yaml:" + line + ":");
            assertThat(problem.message()).contains(message);
        });
    }
}
