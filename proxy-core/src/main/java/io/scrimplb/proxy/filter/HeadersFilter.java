package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.StatusRange;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.BitSet;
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

    /** The headers that a 206 or 304 response must have in common with the 200 response (RFC 9110, 15.3.7 and 15.4.5). */
    private static final List<String> CACHE_HEADERS =
            List.of("cache-control", "content-location", "etag", "expires", "vary");

    /** The headers in which clients send credentials, which applications verify themselves. */
    private static final List<String> CREDENTIALS = List.of("authorization", "cookie");

    private final List<Change> requestChanges;
    private final List<Change> responseChanges;
    private final boolean hasPlaceholders;
    private final boolean needsUser;

    /**
     * @param edit the edit to apply if there is no template, or until the user is known
     * @param template the value template, or null if the value has no placeholders
     * @param statuses the response statuses to which the change is limited; empty for all
     */
    private record Change(
            HeaderEdit edit,
            String name,
            boolean replaces,
            @Nullable ValueTemplate template,
            BitSet statuses) {
        Change {
            if (statuses.get(200) && CACHE_HEADERS.contains(edit.name())) {
                statuses = (BitSet) statuses.clone();
                statuses.set(206);
                statuses.set(304);
            }
            edit = limit(edit, statuses);
        }

        /** Returns a copy whose edit only reserves its place among the other edits. */
        Change withoutValue() {
            return new Change(edit.withoutValue(), name, replaces, template, statuses);
        }

        boolean needsUser() {
            return template != null && template.needsUser();
        }

        /** Returns whether an application would take this request header as proof of who the user is. */
        boolean namesUser() {
            return needsUser() && !CREDENTIALS.contains(edit.name());
        }

        /** Returns the edit for a request, or null if it is too long to be added to {@code to}. */
        @Nullable
        HeaderEdit expand(RequestHead head, InetAddress client, String user, HeaderEdits to) {
            String value = Objects.requireNonNull(template).expand(head, client, user, MAX_EXPANDED_BYTES - to.bytes());
            return value == null ? null : limit(HeadersFilter.edit(name, value, replaces), statuses);
        }

        private static HeaderEdit limit(HeaderEdit edit, BitSet statuses) {
            return statuses.isEmpty() ? edit : edit.withStatuses(statuses);
        }
    }

    HeadersFilter(HeadersSpec spec) {
        BitSet statuses = new BitSet();
        for (StatusRange range : spec.statuses()) {
            statuses.set(range.from(), range.to() + 1);
        }
        requestChanges = compile(spec.request(), new BitSet());
        for (Change change : requestChanges) {
            if (change.namesUser() && !removes(change.name)) {
                throw new IllegalArgumentException("a client could forge the user in " + change.name
                        + ", because 'add' keeps the client's value; use 'set' instead");
            }
        }
        responseChanges = compile(spec.response(), statuses);
        needsUser =
                Stream.concat(requestChanges.stream(), responseChanges.stream()).anyMatch(Change::needsUser);
        hasPlaceholders = Stream.concat(requestChanges.stream(), responseChanges.stream())
                .anyMatch(change -> change.template != null);
    }

    private boolean removes(String requestHeader) {
        return requestChanges.stream()
                .anyMatch(change -> change.replaces && change.name.equalsIgnoreCase(requestHeader));
    }

    private static List<Change> compile(HeaderEditSpec spec, BitSet statuses) {
        List<Change> edits = new ArrayList<>();
        spec.remove().forEach(name -> edits.add(new Change(HeaderEdit.remove(name), name, true, null, statuses)));
        spec.set().forEach((name, value) -> edits.add(change(name, value, true, statuses)));
        spec.add().forEach((name, value) -> edits.add(change(name, value, false, statuses)));
        if (edits.stream().mapToInt(change -> change.edit.line().length).sum() > MAX_BYTES) {
            throw new IllegalArgumentException("the headers that this filter writes are longer than 4 KiB");
        }
        edits.replaceAll(change -> change.needsUser() ? change.withoutValue() : change);
        return List.copyOf(edits);
    }

    private static Change change(String name, String value, boolean replaces, BitSet statuses) {
        ValueTemplate template = ValueTemplate.parse(value);
        if (HeaderField.namesClient(HeaderEdit.kind(name)) && !(replaces && value.equals(ValueTemplate.CLIENT))) {
            throw new IllegalArgumentException(
                    name + " identifies the client; it can only be removed, or set to " + ValueTemplate.CLIENT);
        }
        String constant = template.constant();
        return constant == null
                ? new Change(edit(name, value, replaces), name, replaces, template, statuses)
                : new Change(edit(name, constant, replaces), name, replaces, null, statuses);
    }

    private static HeaderEdit edit(String name, String value, boolean replaces) {
        return replaces ? HeaderEdit.set(name, value) : HeaderEdit.add(name, value);
    }

    @Override
    public String name() {
        return "headers";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        InetAddress client = hasPlaceholders ? request.client() : null;
        if (needsUser) {
            request.runAfterFilters(this::insertUser);
        }
        boolean fits = put(responseChanges, request.head(), client, request.responseEdits())
                && put(requestChanges, request.head(), client, request.requestEdits());
        return fits ? null : LocalReply.TARGET_TOO_LONG;
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        put(responseChanges, request.head(), request.client(), request.responseEdits());
        if (needsUser) {
            request.runAfterFilters(this::insertUser);
        }
    }

    /**
     * Removes the client's values of the headers that name the user. Called when a condition skips this filter, because
     * the application trusts those headers on every path.
     */
    void removeForgedUser(HeaderEdits requestEdits) {
        for (int i = 0; needsUser && i < requestChanges.size(); i++) {
            if (requestChanges.get(i).namesUser()) {
                requestEdits.putFirst(HeaderEdit.remove(requestChanges.get(i).name));
            }
        }
    }

    /** Completes the values that contain {@code {user}}. Without a user, those headers are omitted. */
    private @Nullable LocalReply insertUser(FilteredRequest request) {
        String user = request.user();
        boolean fits = user.isEmpty()
                || (insertUser(responseChanges, request, user, request.responseEdits())
                        && insertUser(requestChanges, request, user, request.requestEdits()));
        return fits ? null : LocalReply.TARGET_TOO_LONG;
    }

    private static boolean insertUser(List<Change> changes, FilteredRequest request, String user, HeaderEdits to) {
        for (Change change : changes) {
            if (change.needsUser()) {
                HeaderEdit edit = change.expand(request.head(), request.client(), user, to);
                if (edit == null) {
                    return false;
                }
                to.replace(change.edit, edit);
            }
        }
        return true;
    }

    void editRequest(RequestHead head, InetAddress client, HeaderEdits edits) {
        put(requestChanges, head, client, edits);
    }

    private static boolean put(List<Change> changes, RequestHead head, @Nullable InetAddress client, HeaderEdits to) {
        for (int i = 0; i < changes.size(); i++) {
            Change change = changes.get(i);
            if (change.template == null || change.needsUser()) {
                to.put(change.edit);
                continue;
            }
            HeaderEdit edit = change.expand(head, Objects.requireNonNull(client), "", to);
            if (edit == null) {
                return false;
            }
            to.put(edit);
        }
        return true;
    }
}
