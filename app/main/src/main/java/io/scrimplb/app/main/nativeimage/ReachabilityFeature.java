package io.scrimplb.app.main.nativeimage;

import io.netty.channel.ChannelHandler;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.net.URISyntaxException;
import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.graalvm.nativeimage.hosted.Feature;
import org.graalvm.nativeimage.hosted.RuntimeJNIAccess;
import org.graalvm.nativeimage.hosted.RuntimeReflection;
import org.graalvm.nativeimage.hosted.RuntimeResourceAccess;

/** Runs inside the builder, and registers what {@link Reachability} selects from the jar that contains this class. */
public final class ReachabilityFeature implements Feature {
    private static final String CLASS = ".class";

    @Override
    public void beforeAnalysis(BeforeAnalysisAccess access) {
        URL location = getClass().getProtectionDomain().getCodeSource().getLocation();
        try (ZipFile jar = new ZipFile(new File(location.toURI()))) {
            List<String> classes = new ArrayList<>();
            for (ZipEntry entry : jar.stream().toList()) {
                String file = entry.getName();
                if (Reachability.isResource(file, System.getProperty("os.arch"))) {
                    RuntimeResourceAccess.addResource(
                            getClass().getModule(),
                            file,
                            jar.getInputStream(entry).readAllBytes());
                } else if (file.endsWith(CLASS) && !file.contains("-") && !file.contains("/nativeimage/")) {
                    classes.add(
                            file.substring(0, file.length() - CLASS.length()).replace('/', '.'));
                }
            }
            forEach(classes, type -> applyRules(access, type));
            for (Reachability.Entry entry : Reachability.list("reflection.txt")) {
                forEach(entry.expand(classes), type -> allowReflection(type, entry.select(type)));
            }
            for (Reachability.Entry entry : Reachability.list("jni.txt")) {
                forEach(entry.expand(classes), type -> allowJni(type, entry.select(type)));
            }
        } catch (IOException | URISyntaxException e) {
            throw new IllegalStateException("cannot read " + location, e);
        }
    }

    private static void forEach(List<String> classes, Consumer<Class<?>> action) {
        for (String name : classes) {
            try {
                action.accept(Class.forName(name, false, ReachabilityFeature.class.getClassLoader()));
            } catch (ClassNotFoundException e) {
                throw new IllegalStateException("the listed class " + name + " does not exist", e);
            } catch (LinkageError e) {
                // The class needs an optional library that the jar does not contain, so nothing can use it.
            }
        }
    }

    private static void applyRules(BeforeAnalysisAccess access, Class<?> type) {
        if (Reachability.isTlsCallback(type)) {
            allowJni(type, Reachability.declared(type).toList());
        }
        if (type.getName().startsWith("io.scrimplb.")) {
            List<Member> bound = Reachability.bound(type);
            if (!bound.isEmpty() || type.isSealed()) {
                allowReflection(type, bound);
            }
        }
        List<Field> atomic = Reachability.atomicFields(type);
        if (!atomic.isEmpty()) {
            access.registerReachabilityHandler(unused -> allowReflection(type, atomic), type);
        }
        if (type.isEnum()) {
            List<Member> values = new Reachability.Entry(type.getName(), List.of("values")).select(type);
            access.registerReachabilityHandler(unused -> allowReflection(type, values), type);
        }
        if (ChannelHandler.class.isAssignableFrom(type)) {
            // Netty reads the annotations of a handler's methods to skip those that do nothing.
            access.registerReachabilityHandler(
                    unused -> {
                        RuntimeReflection.register(type);
                        RuntimeReflection.registerAllMethods(type);
                    },
                    type);
        }
    }

    private static void allowReflection(Class<?> type, List<? extends Member> members) {
        RuntimeReflection.register(type);
        if (type.isRecord()) {
            RuntimeReflection.registerAllRecordComponents(type);
        }
        if (type.isSealed()) {
            RuntimeReflection.registerAllPermittedSubclasses(type);
        }
        for (Member member : members) {
            if (member instanceof Field field) {
                RuntimeReflection.register(field);
            } else {
                RuntimeReflection.register((Executable) member);
            }
        }
    }

    private static void allowJni(Class<?> type, List<Member> members) {
        RuntimeReflection.register(type);
        RuntimeJNIAccess.register(type);
        for (Member member : members) {
            if (member instanceof Field field) {
                RuntimeJNIAccess.register(field);
            } else {
                RuntimeJNIAccess.register((Executable) member);
            }
        }
    }
}
