package org.trestle.deploy.load;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import reactor.blockhound.BlockHound;

/** A Java agent that uses BlockHound to record the stack of each blocking call on an event loop. The call itself proceeds. */
public final class BlockingCallAgent {
    /** BlockHound knows sleeping, waiting, sockets and the streams of {@code java.io}. These add the rest, as class, method and descriptor. */
    private static final List<String> FURTHER_CALLS = List.of(
            "java.net.InetAddress getAddressesFromNameService (Ljava/lang/String;Ljava/net/InetAddress;)[Ljava/net/InetAddress;",
            "java.net.InetAddress getAddressesFromNameService (Ljava/lang/String;)[Ljava/net/InetAddress;",
            "java.net.InetAddress getHostFromNameService (Ljava/net/InetAddress;Z)Ljava/lang/String;",
            "java.net.InetAddress getHostFromNameService (Ljava/net/InetAddress;)Ljava/lang/String;",
            "sun.nio.ch.FileChannelImpl beginBlocking ()V",
            // Every system call of java.nio.file that takes a path passes this method.
            "sun.nio.fs.UnixPath getByteArrayForSysCalls ()[B");

    /** A call is harmless if any of its frames matches. */
    private static final Pattern HARMLESS = Pattern.compile(String.join(
            "|",
            // A class is loaded and initialized once.
            "java.lang.ClassLoader.loadClass|.*\\.<clinit>",
            // These are the equivalents of "synchronized". A blocking call of the lock's holder is recorded for that
            // thread.
            "java.util.concurrent.locks.Reentrant.*Lock.lock.*|java.lang.Thread.(onSpinWait|yield).*",
            // The kernel's random generator does not block.
            "sun.security.provider.NativePRNG.*",
            // A loop that has no work, or is shutting down.
            "io.netty.util.concurrent.SingleThreadEventExecutor.(takeTask|confirmShutdown)"));

    private static final String LOOP_FRAME = "io.netty.util.concurrent.SingleThreadEventExecutor";

    /** The only event loop that may wait for the disk. */
    private static final String RAFT_LOOP = "raft-server";

    private static final Set<List<String>> RECORDED = ConcurrentHashMap.newKeySet();
    private static final ThreadLocal<Boolean> IS_RECORDING = ThreadLocal.withInitial(() -> false);

    private BlockingCallAgent() {}

    /** Writes the agent next to the report, and returns the Java options that load it. */
    static String javaOptions(Path report) throws IOException {
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.putValue("Premain-Class", BlockingCallAgent.class.getName());
        attributes.putValue("Can-Retransform-Classes", "true");
        attributes.putValue("Can-Set-Native-Method-Prefix", "true");
        attributes.put(
                Attributes.Name.CLASS_PATH,
                BlockHound.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toString());
        Path file = report.resolveSibling("blocking-call-agent.jar");
        String entry = BlockingCallAgent.class.getName().replace('.', '/') + ".class";
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest);
                InputStream code = Objects.requireNonNull(BlockingCallAgent.class.getResourceAsStream("/" + entry))) {
            jar.putNextEntry(new JarEntry(entry));
            code.transferTo(jar);
        }
        Files.writeString(report, "");
        return "-XX:+AllowRedefinitionToAddDeleteMethods -javaagent:" + file + "=" + report;
    }

    public static void premain(String report, Instrumentation instrumentation) {
        BlockHound.Builder builder = BlockHound.builder()
                .with(instrumentation)
                .nonBlockingThreadPredicate(others -> others.or(BlockingCallAgent::mayBeEventLoop))
                .blockingMethodCallback(call -> record(Path.of(report)));
        for (String call : FURTHER_CALLS) {
            String[] parts = call.split(" ");
            builder.markAsBlocking(parts[0], parts[1], parts[2]);
        }
        builder.install();
    }

    private static boolean mayBeEventLoop(Thread thread) {
        return thread.getClass().getName().endsWith("FastThreadLocalThread")
                && !thread.getName().startsWith(RAFT_LOOP);
    }

    private static void record(Path report) {
        if (IS_RECORDING.get()) {
            return;
        }
        IS_RECORDING.set(true);
        try {
            List<String> frames = Stream.of(new Throwable().getStackTrace())
                    .map(frame -> frame.getClassName() + "." + frame.getMethodName())
                    .toList();
            if (frames.stream().anyMatch(frame -> frame.startsWith(LOOP_FRAME))
                    && frames.stream().noneMatch(HARMLESS.asMatchPredicate())
                    && RECORDED.add(frames)) {
                String stack = Thread.currentThread().getName() + "\n  " + String.join("\n  ", frames) + "\n";
                Files.writeString(report, stack, StandardOpenOption.APPEND);
            }
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        } finally {
            IS_RECORDING.set(false);
        }
    }
}
