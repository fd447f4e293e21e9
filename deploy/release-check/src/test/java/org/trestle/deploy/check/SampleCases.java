package org.trestle.deploy.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tests that {@link LocalHostTest} runs. Maven ignores a class with this name. */
@Tag("slow")
final class SampleCases {
    @Test
    void printsItsProcess() {
        System.out.println("process " + ProcessHandle.current().pid());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void failsOnce(int number) {
        assertEquals(1, number, "two\nlines");
    }

    @Test
    void skips() {
        abort("no program");
    }

    @Test
    void halts() {
        Runtime.getRuntime().halt(0);
    }

    @Test
    void waitsForever() throws Exception {
        Process child = new ProcessBuilder("sleep", "600").start();
        try {
            System.out.println("child " + child.pid());
            new CountDownLatch(1).await();
        } finally {
            child.destroyForcibly().onExit().join();
        }
    }
}
