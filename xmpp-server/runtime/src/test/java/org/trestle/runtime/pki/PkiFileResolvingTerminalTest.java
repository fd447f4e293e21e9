package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.shell.Terminal;

final class PkiFileResolvingTerminalTest {

    /** A terminal method that is not delegated would be unavailable to console commands. */
    @Test
    void delegatesEveryTerminalMethod() {
        List<String> own = Arrays.stream(PkiFileResolvingTerminal.class.getDeclaredMethods())
                .map(Method::getName)
                .toList();
        assertEquals(
                List.of(),
                Arrays.stream(Terminal.class.getDeclaredMethods())
                        .map(Method::getName)
                        .filter(name -> !own.contains(name))
                        .toList());
    }
}
