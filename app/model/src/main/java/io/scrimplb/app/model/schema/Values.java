package io.scrimplb.app.model.schema;

import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** The converted values of one object. An invalid value is missing here and reported as a problem. */
public final class Values {
    /** Most objects have few keys, and a list may have thousands of objects. */
    private static final int FEW = 2;

    private final String path;
    private final ValueOrigin origin;
    private final IdentityHashMap<Key<?>, Object> values = new IdentityHashMap<>(FEW);
    private final IdentityHashMap<Key<?>, ConfigNode> written = new IdentityHashMap<>(FEW);

    Values(String path, ValueOrigin origin) {
        this.path = path;
        this.origin = origin;
    }

    /** The full name of a key below a path. */
    public static String join(String path, String key) {
        return path.isEmpty() ? key : path + "." + key;
    }

    void put(Key<?> key, Object value) {
        values.put(key, value);
    }

    /** Records what was written for a key, even if it is invalid. */
    void written(Key<?> key, ConfigNode node) {
        written.put(key, node);
    }

    /** The value that was written, or the default. */
    @SuppressWarnings("unchecked") // put() is called with values that the key's own type converted.
    public <T> Optional<T> find(Key<T> key) {
        return Optional.ofNullable((T) values.get(key));
    }

    /** The value of a key that is required or has a default. Call it only if there are no problems. */
    public <T> T need(Key<T> key) {
        return find(key).orElseThrow(() -> new IllegalStateException("no value for " + path(key)));
    }

    /** The value of the key with this type, if it was written and is valid. For objects that have at most one key of the type. */
    @SuppressWarnings("unchecked") // The key has this type.
    public <T> Optional<T> findWritten(ValueType<T> type) {
        for (Key<?> key : written.keySet()) {
            if (key.type() == type) {
                return find((Key<T>) key);
            }
        }
        return Optional.empty();
    }

    /** Whether the value is there and fulfils the condition. */
    public <T> boolean is(Key<T> key, Predicate<? super T> condition) {
        return find(key).filter(condition).isPresent();
    }

    /** Whether the key was written, even with an invalid value. */
    public boolean has(Key<?> key) {
        return written.containsKey(key);
    }

    /** The part of the object with these keys, as it was written. */
    public ConfigNode.Mapping written(Collection<Key<?>> keys) {
        Map<String, ConfigNode> nodes = new LinkedHashMap<>();
        for (Key<?> key : keys) {
            ConfigNode node = written.get(key);
            if (node != null) {
                nodes.put(key.name(), node);
            }
        }
        return ConfigNode.Mapping.of(origin, nodes);
    }

    /** The full name of this object. */
    public String path() {
        return path;
    }

    /** The full name of a key. */
    public String path(Key<?> key) {
        return join(path, key.name());
    }

    public ValueOrigin origin() {
        return origin;
    }

    /** Where the key was written. If it was not, where its object was. */
    public ValueOrigin origin(Key<?> key) {
        ConfigNode node = written.get(key);
        return node == null ? origin : node.origin();
    }
}
