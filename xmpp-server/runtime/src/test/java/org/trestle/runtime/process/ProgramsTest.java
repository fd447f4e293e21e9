package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class ProgramsTest {
    @Test
    void unexpectedExceptionEndsTheProgram() {
        assertEquals(1, Programs.runOrFail(() -> {
            throw new IllegalStateException("thrown on purpose");
        }));
        assertEquals(1, Programs.runOrFail(() -> {
            throw new NoClassDefFoundError("thrown on purpose");
        }));
        assertEquals(0, Programs.runOrFail(() -> 0));
    }
}
