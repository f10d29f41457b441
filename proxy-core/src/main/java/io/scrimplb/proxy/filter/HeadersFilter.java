package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sets, adds and removes headers. */
final class HeadersFilter implements RequestFilter {
    /** Maximum total size of the added headers. They do not count toward the normal header size limit. */
    private static final int MAX_BYTES = 4 * 1024;

    /**
     * Maximum total size of the headers added by all filters, after placeholders are expanded. Without this limit,
     * placeholders could copy a long request URL into the headers many times.
     */
    private static final int MAX_EXPANDED_BYTES = 16 * 1024;

    private final List<Change> request;
    private final List<Change> response;
    private final boolean hasPlaceholders;

    /**
     * @param edit the edit to apply if there is no template
     * @param template the value template, or null if the value has no placeholders
     */
    private record Change(
            HeaderEdit edit,
            String name,
            boolean replaces,
            @Nullable ValueTemplate template) {}

    HeadersFilter(HeadersSpec spec) {
        request = compile(spec.request());
        response = compile(spec.response());
        hasPlaceholders =
                Stream.concat(request.stream(), response.stream()).anyMatch(change -> change.template != null);
    }

    private static List<Change> compile(HeaderEditSpec spec) {
        List<Change> edits = new ArrayList<>();
        spec.remove().forEach(name -> edits.add(new Change(HeaderEdit.remove(name), name, true, null)));
        spec.set().forEach((name, value) -> edits.add(change(name, value, true)));
        spec.add().forEach((name, value) -> edits.add(change(name, value, false)));
        if (edits.stream().mapToInt(change -> change.edit.line().length).sum() > MAX_BYTES) {
            throw new IllegalArgumentException("the headers that this filter writes are longer than 4 KiB");
        }
        return List.copyOf(edits);
    }

    private static Change change(String name, String value, boolean replaces) {
        ValueTemplate template = ValueTemplate.parse(value);
        if (HeaderField.namesClient(HeaderEdit.kind(name)) && !(replaces && value.equals(ValueTemplate.CLIENT))) {
            throw new IllegalArgumentException(
                    name + " identifies the client; it can only be removed, or set to " + ValueTemplate.CLIENT);
        }
        String constant = template.constant();
        return constant == null
                ? new Change(edit(name, value, replaces), name, replaces, template)
                : new Change(edit(name, constant, replaces), name, replaces, null);
    }

    private static HeaderEdit edit(String name, String value, boolean replaces) {
        return replaces ? HeaderEdit.set(name, value) : HeaderEdit.add(name, value);
    }

    @Override
    public String name() {
        return "headers";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest filtered) {
        ParsedRequest passing = ParsedRequest.of(filtered);
        InetAddress client = hasPlaceholders ? passing.client() : null;
        boolean fits = put(response, passing.head(), client, passing.responseEdits())
                && put(request, passing.head(), client, passing.requestEdits());
        return fits ? null : LocalReply.TARGET_TOO_LONG;
    }

    @Override
    public void prepareResponse(FilteredRequest filtered) {
        ParsedRequest answered = ParsedRequest.of(filtered);
        put(response, answered.head(), answered.client(), answered.responseEdits());
    }

    void editRequest(RequestHead head, InetAddress client, HeaderEdits edits) {
        put(request, head, client, edits);
    }

    private static boolean put(List<Change> changes, RequestHead head, @Nullable InetAddress client, HeaderEdits to) {
        for (int i = 0; i < changes.size(); i++) {
            Change change = changes.get(i);
            if (change.template == null) {
                to.put(change.edit);
                continue;
            }
            String value =
                    change.template.expand(head, Objects.requireNonNull(client), MAX_EXPANDED_BYTES - to.bytes());
            if (value == null) {
                return false;
            }
            to.put(edit(change.name, value, change.replaces));
        }
        return true;
    }
}
