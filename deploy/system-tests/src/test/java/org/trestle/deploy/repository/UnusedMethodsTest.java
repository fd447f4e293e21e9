package org.trestle.deploy.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassReader;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Handle;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.MethodVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Opcodes;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.RecordComponentVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.testing.Repository;

/**
 * Finds the methods of the main code that neither it nor a test calls. This rule is in the last module because it needs
 * the classes of all others. It reads them without building ArchUnit's model, which is slow at this size.
 */
@Tag("slow")
@Tag("selection")
final class UnusedMethodsTest {
    private static final Set<String> IMPLICIT = Set.of("<init>", "<clinit>", "main", "premain", "values", "valueOf");

    private final Map<String, ClassUsage> classes = new HashMap<>();

    @Test
    void everyMethodHasACaller() throws Exception {
        for (Path module : Repository.modules()) {
            read(module, "main", "classes");
            read(module, "test", "test-classes");
        }
        // CommandLineClient calls this method through reflection.
        usage("org/trestle/node/Help").unused.removeIf(method -> method.startsWith("show("));
        // A call through one type can reach the method of any other type with which it shares a subtype.
        for (ClassUsage type : classes.values()) {
            List<ClassUsage> hierarchy = type.withSupertypes().distinct().toList();
            hierarchy.forEach(owner -> hierarchy.forEach(receiver -> owner.unused.removeAll(receiver.called)));
        }
        List<String> unused = new ArrayList<>();
        classes.forEach((name, type) -> type.unused.forEach(method -> unused.add(name + "." + method)));
        assertEquals("", String.join("\n", unused.stream().sorted().toList()), "delete these unused methods");
    }

    private void read(Path module, String sources, String output) throws Exception {
        if (!Files.exists(module.resolve("src/" + sources + "/java"))) {
            return;
        }
        try (Stream<Path> files = Files.walk(module.resolve("target/" + output))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                ClassReader reader = new ClassReader(Files.readAllBytes(file));
                ClassUsage type = usage(reader.getClassName());
                type.isMain = sources.equals("main");
                reader.accept(type, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
                type.inherit(reader.getSuperName());
                for (String name : reader.getInterfaces()) {
                    type.inherit(name);
                }
            }
        }
    }

    private ClassUsage usage(String name) {
        return classes.computeIfAbsent(name, absent -> new ClassUsage());
    }

    /** The methods of one class, each as its name and descriptor. */
    private final class ClassUsage extends ClassVisitor {
        final List<ClassUsage> supertypes = new ArrayList<>();
        final Set<String> unused = new HashSet<>();
        final Set<String> called = new HashSet<>();
        boolean isMain;

        ClassUsage() {
            super(Opcodes.ASM9);
        }

        Stream<ClassUsage> withSupertypes() {
            return Stream.concat(Stream.of(this), supertypes.stream().flatMap(ClassUsage::withSupertypes));
        }

        /** Adds a supertype. A library may call every method that it declares. */
        void inherit(String name) throws ClassNotFoundException {
            supertypes.add(usage(name));
            if (isMain && !name.startsWith("org/trestle/")) {
                Class<?> library = getClass().getClassLoader().loadClass(name.replace('/', '.'));
                for (; library != null; library = library.getSuperclass()) {
                    Stream.concat(Stream.of(library.getMethods()), Stream.of(library.getDeclaredMethods()))
                            .forEach(method -> called.add(method.getName() + Type.getMethodDescriptor(method)));
                }
            }
        }

        @Override
        public RecordComponentVisitor visitRecordComponent(String name, String descriptor, String signature) {
            called.add(name + "()" + descriptor);
            return null;
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] thrown) {
            if (isMain && (access & Opcodes.ACC_SYNTHETIC) == 0 && !IMPLICIT.contains(name)) {
                unused.add(name + descriptor);
            }
            return new MethodVisitor(Opcodes.ASM9) {
                @Override
                public void visitMethodInsn(int opcode, String owner, String target, String type, boolean isInterface) {
                    usage(owner).called.add(target + type);
                }

                @Override
                public void visitInvokeDynamicInsn(String target, String type, Handle bootstrap, Object... arguments) {
                    for (Object argument : arguments) {
                        if (argument instanceof Handle method) {
                            usage(method.getOwner()).called.add(method.getName() + method.getDesc());
                        }
                    }
                }
            };
        }
    }
}
