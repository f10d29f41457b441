package io.scrimplb.membership.transport;

import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.SimpleRemapper;

/**
 * Loads a second copy of this module and of JGroups, in which the clocks, random numbers, event loops and sockets are those of
 * {@link SimulatedHosts}. The calls are redirected in the bytecode because JGroups offers no way to replace its clock.
 */
public final class SimulationLoader extends ClassLoader {
    private static final Map<String, String> REPLACED_CLASSES = Map.ofEntries(
            replace(ClusterEventLoops.class, SimulatedHosts.Host.class),
            replace(ClusterPort.class, SimulatedSocket.class),
            replace(NioSocketChannel.class, SimulatedSocket.class),
            replace(NetworkWatch.class, SimulatedHosts.IdleWatch.class),
            replace(ThreadLocalRandom.class, Random.class),
            // Otherwise the order of iteration would depend on identity hash codes.
            replace(HashSet.class, LinkedHashSet.class));

    /** The static methods that {@link SimulatedHosts} replaces. They are matched after the classes have been replaced. */
    private static final Set<String> REPLACED_METHODS = Set.of(
            "java/lang/System.nanoTime",
            "java/lang/System.currentTimeMillis",
            "java/util/Random.current",
            "java/util/UUID.randomUUID",
            "java/util/Collections.shuffle",
            "java/net/NetworkInterface.getByInetAddress");

    public SimulationLoader() {
        super(SimulationLoader.class.getClassLoader());
    }

    private static Map.Entry<String, String> replace(Class<?> real, Class<?> simulated) {
        return Map.entry(Type.getInternalName(real), Type.getInternalName(simulated));
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.scrimplb.membership.") && !name.startsWith("org.jgroups.")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
            ClassWriter writer = new ClassWriter(0);
            ClassVisitor visitor = name.equals(SimulatedHosts.class.getName()) ? writer : new CallRedirector(writer);
            if (name.startsWith("io.scrimplb.")) {
                visitor = new ClassRemapper(visitor, new SimpleRemapper(Opcodes.ASM9, REPLACED_CLASSES));
            }
            new ClassReader(in).accept(visitor, 0);
            byte[] code = writer.toByteArray();
            return defineClass(name, code, 0, code.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static final class CallRedirector extends ClassVisitor {
        CallRedirector(ClassVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
            return new MethodVisitor(Opcodes.ASM9, super.visitMethod(access, name, type, signature, thrown)) {
                @Override
                public void visitMethodInsn(
                        int opcode, String owner, String method, String descriptor, boolean isInterface) {
                    String target = REPLACED_METHODS.contains(owner + "." + method)
                            ? Type.getInternalName(SimulatedHosts.class)
                            : owner;
                    super.visitMethodInsn(opcode, target, method, descriptor, isInterface);
                }
            };
        }
    }
}
