package org.trestle.deploy.simulation.loader;

import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassReader;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassWriter;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Handle;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Label;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.MethodVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Opcodes;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Type;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.deploy.simulation.runtime.Substitutes;

/**
 * Removes every source of nondeterminism from a class by redirecting it to {@link Substitutes}, and applies the
 * {@link Patches}. The server therefore needs no switches for the simulation. The copy of ASM in ArchUnit is used because
 * Atomix brings a version of ASM that cannot read current class files.
 */
final class ClassRewriter extends ClassVisitor implements Opcodes {
    private static final String SUBSTITUTES = Type.getInternalName(Substitutes.class);
    private static final String PATCHES = Type.getInternalName(Patches.class);
    private static final String OBJECT = "java/lang/Object";
    private static final String THREAD_LOCAL = "io/netty/util/concurrent/FastThreadLocal";
    private static final String IDENTITY_FIELD = "simulatedIdentity";

    private static final Set<String> STATIC_METHODS = Set.of(
            "java/lang/System.nanoTime",
            "java/lang/System.currentTimeMillis",
            "java/time/Instant.now",
            "java/util/UUID.randomUUID",
            "java/util/Set.copyOf",
            "java/util/Map.copyOf",
            "org/slf4j/LoggerFactory.getLogger");
    private static final Map<String, String> SUBCLASSES = Map.of(
            "java/security/SecureRandom",
            SUBSTITUTES + "$SeededRandom",
            "java/lang/Thread",
            SUBSTITUTES + "$WorkerThread",
            "java/util/concurrent/ThreadPoolExecutor",
            SUBSTITUTES + "$Pool");

    private static final Map<String, String> ATOMIX_SUBCLASSES = Map.of(
            "java/util/Random",
            SUBSTITUTES + "$ElectionRandom",
            "io/atomix/utils/concurrent/SingleThreadContext",
            "org/trestle/cluster/raft/HostedThreadContext");

    private final Set<Record> unapplied = new HashSet<>();
    private String type = "";
    private List<Patches.Patch> patches = List.of();
    private List<CallPatches.Patch> callPatches = List.of();
    private List<Mechanism> mechanisms = List.of();
    private Map<String, String> subclasses = SUBCLASSES;
    private boolean needsHashCode;

    private ClassRewriter(ClassWriter writer) {
        super(ASM9, writer);
    }

    static byte[] rewrite(byte[] original) {
        ClassReader reader = new ClassReader(original);
        if (reader.getClassName().startsWith(SUBSTITUTES)) {
            return original;
        }
        ClassWriter writer = new ClassWriter(reader, ClassWriter.COMPUTE_MAXS);
        reader.accept(new ClassRewriter(writer), 0);
        return writer.toByteArray();
    }

    @Override
    public void visit(int version, int access, String name, String signature, String parent, String[] interfaces) {
        type = name;
        String simpleName = name.substring(name.lastIndexOf('/') + 1);
        patches = Patches.of(simpleName);
        callPatches = CallPatches.of(simpleName);
        mechanisms = Mechanism.of(simpleName);
        unapplied.addAll(patches);
        unapplied.addAll(callPatches);
        boolean isAtomix = name.startsWith("io/atomix/");
        subclasses = isAtomix ? ATOMIX_SUBCLASSES : SUBCLASSES;
        needsHashCode = !isAtomix && (access & ACC_INTERFACE) == 0 && parent.equals(OBJECT);
        super.visit(version, access, name, signature, parent, interfaces);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
        needsHashCode &= !(name.equals("hashCode") && descriptor.equals("()I"));
        MethodVisitor method = new Redirector(super.visitMethod(access, name, descriptor, signature, thrown));
        for (Patches.Patch patch : patches) {
            if (patch.method().equals(name)) {
                method = new Patcher(method, patch, (access & ACC_STATIC) != 0, descriptor);
            }
        }
        for (CallPatches.Patch patch : callPatches) {
            if (patch.method().equals(name) || name.startsWith(patch.method() + "$")) {
                method = new CallPatcher(method, patch, (access & ACC_STATIC) != 0);
            }
        }
        for (Mechanism mechanism : mechanisms) {
            if (mechanism.place.method().equals(name)) {
                method = new MechanismProbe(method, mechanism);
            }
        }
        return method;
    }

    @Override
    public void visitEnd() {
        if (!unapplied.isEmpty()) {
            throw new AssertionError("the code that these patches change is gone; update Patches: " + unapplied);
        }
        if (needsHashCode) {
            super.visitField(ACC_PRIVATE | ACC_SYNTHETIC, IDENTITY_FIELD, "I", null, null);
            MethodVisitor code = super.visitMethod(ACC_PUBLIC, "hashCode", "()I", null, null);
            code.visitCode();
            code.visitVarInsn(ALOAD, 0);
            code.visitInsn(DUP);
            code.visitFieldInsn(GETFIELD, type, IDENTITY_FIELD, "I");
            code.visitMethodInsn(INVOKESTATIC, SUBSTITUTES, "identity", "(I)I", false);
            code.visitInsn(DUP_X1);
            code.visitFieldInsn(PUTFIELD, type, IDENTITY_FIELD, "I");
            code.visitInsn(IRETURN);
            code.visitMaxs(0, 0);
            code.visitEnd();
        }
        super.visitEnd();
    }

    /** Replaces calls, constructors and method references with their substitutes. */
    private final class Redirector extends MethodVisitor {
        Redirector(MethodVisitor next) {
            super(ASM9, next);
        }

        @Override
        public void visitTypeInsn(int opcode, String name) {
            super.visitTypeInsn(opcode, opcode == NEW ? subclasses.getOrDefault(name, name) : name);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            boolean isAllocator = owner.equals("io/netty/buffer/ByteBufAllocator");
            super.visitFieldInsn(
                    opcode, isAllocator ? SUBSTITUTES : owner, isAllocator ? "ALLOCATOR" : name, descriptor);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            // The thread-local variables of the XML parser are spare buffers, which all threads may share.
            boolean isPerThread = owner.equals("java/util/concurrent/ThreadLocalRandom")
                    || (owner.equals(THREAD_LOCAL) && !type.contains("/xml/"));
            if (opcode == INVOKESTATIC && STATIC_METHODS.contains(owner + "." + name)) {
                super.visitMethodInsn(INVOKESTATIC, SUBSTITUTES, name, descriptor, false);
            } else if (opcode == INVOKEVIRTUAL && isPerThread) {
                String withReceiver = "(L" + owner + ";" + descriptor.substring(1);
                super.visitMethodInsn(INVOKESTATIC, SUBSTITUTES, name, withReceiver, false);
            } else {
                String target = name.equals("<init>") ? subclasses.getOrDefault(owner, owner) : owner;
                super.visitMethodInsn(opcode, target, name, descriptor, isInterface);
            }
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            Object[] redirected = arguments.clone();
            for (int i = 0; i < redirected.length; i++) {
                if (redirected[i] instanceof Handle method
                        && STATIC_METHODS.contains(method.getOwner() + "." + method.getName())) {
                    redirected[i] = new Handle(H_INVOKESTATIC, SUBSTITUTES, method.getName(), method.getDesc(), false);
                }
            }
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, redirected);
        }
    }

    /** Passes the result or the last argument of a call through {@link CallPatches}. It must be an object, a long or a boolean. */
    private final class CallPatcher extends MethodVisitor {
        private final CallPatches.Patch patch;
        private final boolean isStatic;

        CallPatcher(MethodVisitor next, CallPatches.Patch patch, boolean isStatic) {
            super(ASM9, next);
            this.patch = patch;
            this.isStatic = isStatic;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (name.equals(patch.callee()) && !patch.isResult()) {
                Type[] arguments = Type.getArgumentTypes(descriptor);
                change(arguments[arguments.length - 1]);
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
            if (name.equals(patch.callee()) && patch.isResult()) {
                change(Type.getReturnType(descriptor));
            }
        }

        private void change(Type value) {
            unapplied.remove(patch);
            boolean isPrimitive = value.getSort() < Type.ARRAY;
            String box = !isPrimitive
                    ? value.getInternalName()
                    : value.getSort() == Type.LONG ? "java/lang/Long" : "java/lang/Boolean";
            if (isPrimitive) {
                super.visitMethodInsn(INVOKESTATIC, box, "valueOf", "(" + value + ")L" + box + ";", false);
            }
            super.visitLdcInsn(CallPatches.number(patch));
            if (isStatic) {
                super.visitInsn(ACONST_NULL);
            } else {
                super.visitVarInsn(ALOAD, 0);
            }
            super.visitMethodInsn(
                    INVOKESTATIC,
                    Type.getInternalName(CallPatches.class),
                    "apply",
                    "(Ljava/lang/Object;ILjava/lang/Object;)Ljava/lang/Object;",
                    false);
            super.visitTypeInsn(CHECKCAST, box);
            if (isPrimitive) {
                super.visitMethodInsn(INVOKEVIRTUAL, box, value.getClassName() + "Value", "()" + value, false);
            }
        }
    }

    /** Makes a method ask {@link Patches} whether it is replaced. */
    private final class Patcher extends MethodVisitor {
        private final Patches.Patch patch;
        private final boolean isStatic;
        private final String descriptor;

        Patcher(MethodVisitor next, Patches.Patch patch, boolean isStatic, String descriptor) {
            super(ASM9, next);
            this.patch = patch;
            this.isStatic = isStatic;
            this.descriptor = descriptor;
        }

        private void askIsActive() {
            unapplied.remove(patch);
            super.visitLdcInsn(Patches.number(patch));
            loadLastObject();
            super.visitMethodInsn(INVOKESTATIC, PATCHES, "isActive", "(ILjava/lang/Object;)Z", false);
        }

        @Override
        public void visitTypeInsn(int opcode, String name) {
            super.visitTypeInsn(opcode, name);
            if (opcode == INSTANCEOF && name.endsWith("/" + patch.neverInstanceOf())) {
                askIsActive();
                super.visitInsn(ICONST_1);
                super.visitInsn(IXOR);
                super.visitInsn(IAND);
            }
        }

        @Override
        public void visitCode() {
            super.visitCode();
            if (patch.neverInstanceOf() != null) {
                return;
            }
            Label original = new Label();
            askIsActive();
            super.visitJumpInsn(IFEQ, original);
            super.visitLdcInsn(Patches.number(patch));
            loadLastObject();
            super.visitMethodInsn(INVOKESTATIC, PATCHES, "run", "(ILjava/lang/Object;)Ljava/lang/Object;", false);
            Type result = Type.getReturnType(descriptor);
            if (result.getSort() == Type.BOOLEAN) {
                super.visitTypeInsn(CHECKCAST, "java/lang/Boolean");
                super.visitMethodInsn(INVOKEVIRTUAL, "java/lang/Boolean", "booleanValue", "()Z", false);
            } else if (result.getSort() == Type.INT) {
                super.visitTypeInsn(CHECKCAST, "java/lang/Integer");
                super.visitMethodInsn(INVOKEVIRTUAL, "java/lang/Integer", "intValue", "()I", false);
            } else if (result.getSort() != Type.VOID) {
                super.visitTypeInsn(CHECKCAST, result.getInternalName());
            }
            super.visitInsn(result.getOpcode(IRETURN));
            super.visitLabel(original);
            super.visitFrame(F_SAME, 0, null, 0, null);
            super.visitInsn(NOP);
        }

        private void loadLastObject() {
            int slot = isStatic ? 0 : 1;
            int last = isStatic ? -1 : 0;
            for (Type parameter : Type.getArgumentTypes(descriptor)) {
                last = parameter.getSort() >= Type.ARRAY ? slot : last;
                slot += parameter.getSize();
            }
            if (last < 0) {
                super.visitInsn(ACONST_NULL);
            } else {
                super.visitVarInsn(ALOAD, last);
            }
        }
    }
}
