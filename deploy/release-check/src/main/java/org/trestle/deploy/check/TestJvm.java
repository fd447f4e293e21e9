package org.trestle.deploy.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The main class of a JVM that runs tests with JUnit's launcher. Each line of its input is a request, which has the path of a
 * file for the events and the IDs of the tests, with tabs between them. When the input ends, it stops the tests and exits.
 */
public final class TestJvm implements TestExecutionListener {
    static final String FAILED = "failed ";
    static final String SKIPPED = "skipped ";
    static final String FINISHED = "finished";

    /** The time that a test gets for its cleanup, once before its child processes are terminated and once afterwards. */
    static final int CLEANUP_SECONDS = 15;

    private static final int MAX_EVENT_CHARS = 400;

    private final Path events;
    private final CancellationToken cancellation;
    private boolean hasOutcome;

    private TestJvm(Path events, CancellationToken cancellation) {
        this.events = events;
        this.cancellation = cancellation;
    }

    public static void main(String[] arguments) {
        BlockingQueue<String> requests = new LinkedBlockingQueue<>();
        InputStream input = System.in;
        System.setIn(InputStream.nullInputStream());
        new Thread(() -> readUntilTheEnd(input, requests), "test-requests").start();

        CancellationToken cancellation = CancellationToken.create();
        Semaphore idle = new Semaphore(1);
        Thread tests = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(tests, cancellation, idle), "test-cleanup"));
        try {
            Launcher launcher = LauncherFactory.create();
            while (!cancellation.isCancellationRequested()) {
                List<String> request = List.of(requests.take().split("\t"));
                idle.acquire();
                try {
                    new TestJvm(Path.of(request.get(0)), cancellation)
                            .run(launcher, request.subList(1, request.size()));
                    var _ = Thread.interrupted(); // A test may leave the flag set.
                } finally {
                    idle.release();
                }
            }
        } catch (InterruptedException | RuntimeException | Error failure) {
            // The threads of the tests would keep the JVM alive, and its job would never end.
            if (!cancellation.isCancellationRequested()) {
                failure.printStackTrace();
                System.exit(1);
            }
        }
    }

    private static void readUntilTheEnd(InputStream input, BlockingQueue<String> requests) {
        try {
            new BufferedReader(new InputStreamReader(input, UTF_8)).lines().forEach(requests::add);
        } finally {
            System.exit(0);
        }
    }

    /** Lets a test remove its namespaces and mounts. One that waits for a program's output ignores the interruption. */
    private static void stop(Thread tests, CancellationToken cancellation, Semaphore idle) {
        cancellation.cancel();
        tests.interrupt();
        try {
            if (!idle.tryAcquire(CLEANUP_SECONDS, TimeUnit.SECONDS)) {
                ProcessHandle.current().descendants().forEach(ProcessHandle::destroy);
                var _ = idle.tryAcquire(CLEANUP_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    }

    private void run(Launcher launcher, List<String> ids) {
        launcher.execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(ids.stream().map(DiscoverySelectors::selectUniqueId).toList())
                .forExecution()
                .listeners(this)
                .cancellationToken(cancellation)
                .build());
        if (!hasOutcome) {
            report(FAILED + "no test has run");
        }
        report(FINISHED);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.isTest()) {
            System.out.println("--- " + name(test));
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        hasOutcome = true;
        report(SKIPPED + name(test) + ": " + reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
            hasOutcome |= test.isTest();
            return;
        }
        hasOutcome = true;
        String kind = result.getStatus() == TestExecutionResult.Status.FAILED ? FAILED : SKIPPED;
        System.out.println("--- " + kind + name(test));
        result.getThrowable().ifPresent(cause -> cause.printStackTrace(System.out));
        report(kind + name(test) + ": "
                + result.getThrowable().map(Throwable::toString).orElse(""));
    }

    private static String name(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof MethodSource method
                        && !test.getDisplayName().startsWith(method.getMethodName())
                ? method.getMethodName() + " " + test.getDisplayName()
                : test.getDisplayName();
    }

    private synchronized void report(String event) {
        if (cancellation.isCancellationRequested()) {
            return;
        }
        System.out.flush();
        String line =
                event.substring(0, Math.min(event.length(), MAX_EVENT_CHARS)).replaceAll("[\\s\\p{Cc}]+", " ") + "\n";
        // Unlike a channel, this stream also writes for a thread that a test has interrupted.
        try (OutputStream file = new FileOutputStream(events.toFile(), true)) {
            file.write(line.getBytes(UTF_8));
        } catch (IOException unwritable) {
            // JUnit only logs a listener's exception, and the class would pass without this event.
            unwritable.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }
}
