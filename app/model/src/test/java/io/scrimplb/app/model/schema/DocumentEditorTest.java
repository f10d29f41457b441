package io.scrimplb.app.model.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.io.Json;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DocumentEditorTest {
    private static JsonNode json(String text) throws Exception {
        return Json.parse(text.replace('\'', '"'));
    }

    private static JsonPointer at(String path) {
        return JsonPointer.compile(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void yamlKeepsItsCommentsAndLayout(String newline) throws Exception {
        var editor = new DocumentEditor("""
                # The blog 🙂
                port: 3000   # see compose.yaml
                compress: true
                filters:
                # Only the office.
                - allow: 10.0.0.0/8
                - deny: 10.1.0.0/16

                # The end.
                """.replace("\n", newline), true);

        editor.set(at("/port"), json("3001"));
        editor.remove(at("/compress"));
        editor.remove(at("/filters/1"));
        editor.set(at("/filters/-"), json("{'auth': {'users': {'anna': '$2b$x'}}}"));
        editor.set(at("/maintenance/message"), json("'Back at 18:00'"));

        assertThat(editor.text()).isEqualTo("""
                # The blog 🙂
                port: 3001   # see compose.yaml
                filters:
                # Only the office.
                - allow: 10.0.0.0/8
                - auth: {users: {anna: "$2b$x"}}
                maintenance: {message: "Back at 18:00"}

                # The end.
                """.replace("\n", newline));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void commentsStayWithTheirElementsWhenOthersAreInsertedAndRemoved(String newline) throws Exception {
        var editor = new DocumentEditor("""
                filters: # In order.
                  # Staff only.
                  - auth: a # Anna.
                  - respond: r
                  # No prefix.
                  - rewrite: w
                """.replace("\n", newline), true);

        editor.update(at("/filters"), json("[{'allow': 'n'}, {'auth': 'b'}, {'rewrite': 'w'}]"));

        assertThat(editor.text()).isEqualTo("""
                filters: # In order.
                  - allow: n
                  # Staff only.
                  - auth: b # Anna.
                  # No prefix.
                  - rewrite: w
                """.replace("\n", newline));
    }

    @Test
    void elementsAreInsertedBetweenBrackets() throws Exception {
        var editor = new DocumentEditor("""
                {"list": [
                  // Even numbers.
                  2, 4 // The last.
                ]}""", false);

        editor.update(at("/list"), json("[1, 2, 3, 4]"));

        assertThat(editor.text()).isEqualTo("""
                {"list": [
                  1,
                  // Even numbers.
                  2, 3, 4 // The last.
                ]}""");
    }

    @Test
    void jsonKeepsItsCommentsAndLayout() throws Exception {
        var editor = new DocumentEditor("""
                // Settings 🙂
                {
                  "first": {
                    // Nothing yet.
                  },
                  "gone": 1,
                  "last": {"a": 1} // The last one.
                }
                """, false);

        editor.set(at("/first/acme/email"), json("'me@example.com'"));
        editor.remove(at("/gone"));
        editor.set(at("/last/b"), json("[true]"));
        editor.set(at("/new"), json("2"));

        assertThat(editor.text()).isEqualTo("""
                // Settings 🙂
                {
                  "first": {
                    "acme": {"email": "me@example.com"}
                    // Nothing yet.
                  },
                  "last": {"a": 1, "b": [true]}, // The last one.
                  "new": 2
                }
                """);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "{a: 1, b: 2}; /a; {b: 2}",
                "{a: 1, b: 2}; /b; {a: 1}",
                "{a: [1]}; /a/0; {a: []}",
                "a:~  b: 1~c: 2~; /a/b; a: {}~c: 2~",
                "- a: 1~  b: 2~- c: 3~; /0/a; - b: 2~- c: 3~",
                "- a: 1~  b: 2~# c~- c: 3~; /0; # c~- c: 3~",
                "a: |~  one~  two~b: 1~; /a; b: 1~",
                "a: 1~; /b/c; a: 1~"
            })
    void removesOneValue(String before, String path, String after) throws Exception {
        var editor = new DocumentEditor(before.replace('~', '\n'), true);

        editor.remove(at(path));

        assertThat(editor.text()).isEqualTo(after.replace('~', '\n'));
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "True", "", "*.example.com", "a: b", "# c", "two\nlines", "\"", "[x]", "0x10", "-"})
    void anyStringSurvivesInYaml(String value) throws Exception {
        var editor = new DocumentEditor("a:\nb: [1]\n", true);

        editor.set(at("/a"), new TextNode(value));
        editor.set(at("/b/1"), new TextNode(value));

        assertThat(editor.get(at("/a")).textValue()).isEqualTo(value);
        assertThat(editor.get(at("/b/1")).textValue()).isEqualTo(value);
    }

    @Test
    void anUpdateKeepsTheCommentsInsideAList() throws Exception {
        var editor = new DocumentEditor("""
                filters:
                  - deny: 10.1.0.0/16
                  - auth:
                      users:
                        anna: a # The owner.
                        bert: b
                """, true);

        editor.update(at("/filters"), json("[{'auth': {'users': {'anna': 'c', 'carl': 'd'}}}]"));

        assertThat(editor.text()).isEqualTo("""
                filters:
                  - auth:
                      users:
                        anna: c # The owner.
                        carl: d
                """);
    }

    @Test
    void aNewDocumentHasOneLineForEachKeyAndFilter() throws Exception {
        var content =
                (ObjectNode) json("{'domains': ['a.test'], 'filters': [{'when': {'paths': '/a'}, 'respond': 404}]}");

        assertThat(DocumentEditor.yaml(content)).isEqualTo("""
                domains: [a.test]
                filters:
                  - when: {paths: /a}
                    respond: 404
                """);
    }

    @Test
    void aChangeThatWouldDamageTheDocumentIsRefused() throws Exception {
        String unusual = "{\"a\": 1 /* , */ , \"b\": 2}";
        var editor = new DocumentEditor(unusual, false);

        assertThatThrownBy(() -> editor.remove(at("/a"))).hasMessageContaining("too unusual");
        assertThat(editor.text()).isEqualTo(unusual);
    }
}
