package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class MainTest {
    @Test
    void unexpectedExceptionEndsTheProgram() {
        assertEquals(1, Main.runOrFail(() -> {
            throw new IllegalStateException("thrown on purpose");
        }));
        assertEquals(1, Main.runOrFail(() -> {
            throw new NoClassDefFoundError("thrown on purpose");
        }));
        assertEquals(0, Main.runOrFail(() -> 0));
    }
}
