package io.scrimplb.app.model.schema;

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

/** The converted values of one object. An invalid value is missing here and reported as a problem. */
public final class Values {
    /** Most objects have few keys, and a list may have thousands of objects. */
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

    /**
     * Creates a record in which each component has the value of the key with its name in kebab case. Keys without a component are left out.
     * Call it only if there are no problems.
     *
     * <ul>
     *   <li>A key that may have no value needs an {@code Optional} or {@code OptionalInt}.
     *   <li>A nested object becomes a nested record.
     *   <li>A list becomes a {@code List} or a {@code Set}. An element that stands for several values, such as a preset, is expanded.
     *   <li>A size may be bound to an {@code int} if the range of its key allows that.
     * </ul>
     *
     * <p>Pass a class literal of a public record, so that {@code ConfigBindingTest} finds the record and compares it with the keys.
     *
     * @throws IllegalStateException if the record does not fit the keys. An exception of its constructor is passed on unchanged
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
        Key<?> key = keyNamed(ConfigNames.of(component));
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
                for (Object each : expandPresets(list)) {
                    elements.add(convert(each, element));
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

    /** Returns a list in which each element that is itself a list, such as a preset of networks, is replaced by its elements. */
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
