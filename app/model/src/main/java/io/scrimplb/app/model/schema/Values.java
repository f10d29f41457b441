package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.io.KebabCase;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/** The converted values of a configuration object. Invalid values are omitted and reported as problems. */
public final class Values {
    /**
     * The initial size of the maps. It is small because most objects have few keys, and a list may contain thousands of
     * objects.
     */
    private static final int FEW = 2;

    private final List<Key<?>> keys;
    private final String path;
    private final ValueOrigin origin;
    private final IdentityHashMap<Key<?>, Object> values = new IdentityHashMap<>(FEW);
    private final IdentityHashMap<Key<?>, ConfigNode> written = new IdentityHashMap<>(FEW);

    Values(List<Key<?>> keys, String path, ValueOrigin origin) {
        this.keys = keys;
        this.path = path;
        this.origin = origin;
    }

    /** Appends a key to a path and returns the resulting full name. */
    public static String join(String path, String key) {
        return path.isEmpty() ? key : path + "." + key;
    }

    void put(Key<?> key, Object value) {
        values.put(key, value);
    }

    /** Records the source node of a key, even if its value is invalid. */
    void recordSource(Key<?> key, ConfigNode node) {
        written.put(key, node);
    }

    /** Returns the configured value of the key, or else its default. */
    @SuppressWarnings("unchecked") // put() is called with values that the key's own type converted.
    public <T> Optional<T> find(Key<T> key) {
        return Optional.ofNullable((T) values.get(key));
    }

    /**
     * Returns the value of a key that is required or has a default. Call this method only if no problems were reported.
     */
    public <T> T need(Key<T> key) {
        return find(key).orElseThrow(() -> new IllegalStateException("no value for " + path(key)));
    }

    /**
     * Converts these values to a record. Each component takes the value of the matching key: {@code coolDown} takes
     * {@code cool-down}. Other keys are ignored. Call this only if validation found no problems.
     *
     * <ul>
     * <li>A key that may have no value needs an {@code Optional} or {@code OptionalInt}.
     * <li>A nested object becomes a nested record.
     * <li>A list becomes a {@code List} or a {@code Set}. An element that stands for several values, such as a preset,
     * is expanded.
     * <li>A size may be bound to an {@code int} if the range of its key allows that.
     * </ul>
     *
     * <p>Pass a class literal of a public record. {@code ConfigBindingTest} looks for these literals to check each
     * record against its keys.
     *
     * @throws IllegalStateException if the record does not match the keys. Exceptions from the record's constructor
     *     propagate unchanged
     */
    public <R> R to(Class<R> record) {
        RecordComponent[] components = record.getRecordComponents();
        Class<?>[] parameters = new Class<?>[components.length];
        Object[] arguments = new Object[components.length];
        for (int i = 0; i < components.length; i++) {
            parameters[i] = components[i].getType();
            arguments[i] = argumentFor(components[i]);
        }
        try {
            return record.getConstructor(parameters).newInstance(arguments);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof RuntimeException refusal) {
                throw refusal;
            }
            throw new IllegalStateException("cannot create " + record.getName(), e);
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            throw new IllegalStateException(record.getName() + " does not match the keys of " + path, e);
        }
    }

    private Object argumentFor(RecordComponent component) {
        Key<?> key = keyNamed(KebabCase.of(component.getName()));
        Object value = values.get(key);
        if (component.getType() == OptionalInt.class) {
            return value == null ? OptionalInt.empty() : OptionalInt.of((Integer) value);
        } else if (component.getType() == Optional.class && value == null) {
            return Optional.empty();
        }
        return convert(need(key), component.getGenericType());
    }

    private Key<?> keyNamed(String name) {
        for (Key<?> key : keys) {
            if (key.name().equals(name)) {
                return key;
            }
        }
        throw new IllegalStateException("there is no key " + join(path, name));
    }

    private static Object convert(Object value, Type target) {
        if (target instanceof ParameterizedType generic) {
            Type element = generic.getActualTypeArguments()[0];
            if (generic.getRawType() == Optional.class) {
                return Optional.of(convert(value, element));
            } else if (value instanceof List<?> list) {
                List<Object> elements = new ArrayList<>();
                for (Object candidate : expandPresets(list)) {
                    elements.add(convert(candidate, element));
                }
                return generic.getRawType() == Set.class ? Set.copyOf(elements) : List.copyOf(elements);
            }
        } else if (value instanceof Values nested) {
            return nested.to((Class<?>) target);
        } else if (value instanceof Long size && target == int.class) {
            return Math.toIntExact(size);
        }
        return value;
    }

    /**
     * Replaces each preset in a list with the values that it stands for. A preset such as {@code cloudflare} arrives
     * here as a nested list of networks.
     */
    static List<Object> expandPresets(List<?> list) {
        List<Object> expanded = new ArrayList<>();
        for (Object element : list) {
            if (element instanceof List<?> preset) {
                expanded.addAll(preset);
            } else {
                expanded.add(element);
            }
        }
        return expanded;
    }

    /**
     * Returns the value that has the given type, or empty if the user did not set a valid value. At most one key of
     * this object may have that type.
     */
    @SuppressWarnings("unchecked") // The key has this type.
    public <T> Optional<T> findWritten(ValueType<T> type) {
        for (Key<?> key : written.keySet()) {
            if (key.type() == type) {
                return find((Key<T>) key);
            }
        }
        return Optional.empty();
    }

    /** Returns whether the key has a value that satisfies the condition. */
    public <T> boolean is(Key<T> key, Predicate<? super T> condition) {
        return find(key).filter(condition).isPresent();
    }

    /** Returns whether the key was set explicitly, even to an invalid value. */
    public boolean has(Key<?> key) {
        return written.containsKey(key);
    }

    /**
     * Returns the raw values of the given keys, without conversion or defaults. Omits keys that the user did not set.
     */
    public ConfigNode.Mapping written(Collection<Key<?>> wanted) {
        Map<String, ConfigNode> nodes = new LinkedHashMap<>();
        for (Key<?> key : wanted) {
            ConfigNode node = written.get(key);
            if (node != null) {
                nodes.put(key.name(), node);
            }
        }
        return ConfigNode.Mapping.of(origin, nodes);
    }

    /** Returns a copy that has only the given keys. */
    public Values only(List<Key<?>> wanted) {
        Values part = new Values(wanted, path, origin);
        for (Key<?> key : wanted) {
            find(key).ifPresent(value -> part.put(key, value));
            Optional.ofNullable(written.get(key)).ifPresent(node -> part.recordSource(key, node));
        }
        return part;
    }

    /** Returns the full name of this object. */
    public String path() {
        return path;
    }

    /** Returns the full name of a key. */
    public String path(Key<?> key) {
        return join(path, key.name());
    }

    public ValueOrigin origin() {
        return origin;
    }

    /** Returns the origin of the key's value, or the origin of this object if the key was not set. */
    public ValueOrigin origin(Key<?> key) {
        ConfigNode node = written.get(key);
        return node == null ? origin : node.origin();
    }
}
