package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sets, adds and removes headers. */
final class HeadersFilter implements RequestFilter {
    /** Limit for all lines that are written, since they come on top of the limit for the head. */
    private static final int MAX_BYTES = 4 * 1024;

    private final List<HeaderEdit> request;
    private final List<HeaderEdit> response;

    HeadersFilter(HeadersSpec spec) {
        request = compile(spec.request());
        response = compile(spec.response());
    }

    private static List<HeaderEdit> compile(HeaderEditSpec spec) {
        List<HeaderEdit> edits = new ArrayList<>();
        spec.remove().forEach(name -> edits.add(HeaderEdit.remove(name)));
        spec.set().forEach((name, value) -> edits.add(HeaderEdit.set(name, value)));
        spec.add().forEach((name, value) -> edits.add(HeaderEdit.add(name, value)));
        if (edits.stream().mapToInt(edit -> edit.line().length).sum() > MAX_BYTES) {
            throw new IllegalArgumentException("the headers to write are longer than 4 KiB");
        }
        return List.copyOf(edits);
    }

    @Override
    public String name() {
        return "headers";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest passing) {
        put(request, passing.requestEdits());
        put(response, passing.responseEdits());
        return null;
    }

    void editRequest(HeaderEdits edits) {
        put(request, edits);
    }

    private static void put(List<HeaderEdit> edits, HeaderEdits to) {
        for (int i = 0; i < edits.size(); i++) {
            to.put(edits.get(i));
        }
    }
}
