package org.trestle.deploy.simulation.loader;

import com.tngtech.archunit.thirdparty.org.objectweb.asm.MethodVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Opcodes;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Type;

/** Makes a method report when it reaches the place of a {@link Mechanism}. */
final class MechanismProbe extends MethodVisitor implements Opcodes {
    private static final Type MECHANISM = Type.getType(Mechanism.class);

    private final Mechanism mechanism;

    MechanismProbe(MethodVisitor next, Mechanism mechanism) {
        super(ASM9, next);
        this.mechanism = mechanism;
    }

    @Override
    public void visitCode() {
        super.visitCode();
        if (mechanism.place.member() == null && mechanism.place.result() == null) {
            report("");
        }
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        reportUseOf(name);
        super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        reportUseOf(name);
        super.visitFieldInsn(opcode, owner, name, descriptor);
    }

    @Override
    public void visitInsn(int opcode) {
        if (opcode == IRETURN && mechanism.place.result() != null) {
            super.visitInsn(DUP);
            report("Z");
        }
        super.visitInsn(opcode);
    }

    private void reportUseOf(String member) {
        if (member.equals(mechanism.place.member())) {
            report("");
        }
    }

    /** @param arguments the descriptors of the arguments that are on the stack already */
    private void report(String arguments) {
        super.visitFieldInsn(GETSTATIC, MECHANISM.getInternalName(), mechanism.name(), MECHANISM.getDescriptor());
        super.visitMethodInsn(
                INVOKESTATIC, MECHANISM.getInternalName(), "reach", "(" + arguments + MECHANISM + ")V", false);
    }
}
