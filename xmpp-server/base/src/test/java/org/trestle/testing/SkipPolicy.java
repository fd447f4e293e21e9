package org.trestle.testing;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/**
 * Turns a skipped test into a failure when the environment has {@code CI=true}, unless {@code .ci/allowed-skips} lists
 * the test. JUnit loads this extension in every module.
 */
public final class SkipPolicy implements TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {
    private static final String ALLOWED_SKIPS = ".ci/allowed-skips";

    private final boolean strict;

    public SkipPolicy() {
        this("true".equals(System.getenv("CI")));
    }

    SkipPolicy(boolean strict) {
        this.strict = strict;
    }

    /** Reports that a test continues without one of its parts. In CI this fails, unless the part is listed. */
    public static void skipPart(String part, String reason) {
        if (new SkipPolicy().judge(new TestAbortedException(reason), List.of(part)) instanceof AssertionError failure) {
            throw failure;
        }
        // Maven sends System.out and System.err to a file, but prints what the process itself writes.
        new PrintStream(new FileOutputStream(FileDescriptor.err)).println("SKIPPED: " + part + ": " + reason);
    }

    /** Returns what should be thrown in place of the outcome of a test that is known by any of the names. */
    Throwable judge(Throwable outcome, List<String> names) {
        if (!strict
                || !(outcome instanceof TestAbortedException)
                || names.stream().anyMatch(allowed()::contains)) {
            return outcome;
        }
        return new AssertionError(
                names.get(0) + " may not be skipped in CI (" + outcome.getMessage()
                        + "). Install what it needs in .ci/install, or list it in .ci/allowed-skips.",
                outcome);
    }

    private Throwable judge(Throwable outcome, ExtensionContext test) {
        String type = test.getRequiredTestClass().getSimpleName();
        return judge(
                outcome,
                List.of(
                        type
                                + test.getTestMethod()
                                        .map(method -> "#" + method.getName())
                                        .orElse(""),
                        type));
    }

    private static List<String> allowed() {
        try {
            return Files.readAllLines(Repository.file(ALLOWED_SKIPS)).stream()
                    .map(line -> line.split(" ")[0])
                    .toList();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public void handleTestExecutionException(ExtensionContext test, Throwable outcome) throws Throwable {
        throw judge(outcome, test);
    }

    @Override
    public void handleBeforeAllMethodExecutionException(ExtensionContext test, Throwable outcome) throws Throwable {
        throw judge(outcome, test);
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext test, Throwable outcome) throws Throwable {
        throw judge(outcome, test);
    }
}
