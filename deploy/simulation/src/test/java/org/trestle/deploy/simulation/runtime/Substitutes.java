package org.trestle.deploy.simulation.runtime;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The clocks, random sources, thread pools and loggers that the rewritten classes call instead of the real ones. */
public final class Substitutes {
    public static final ByteBufAllocator ALLOCATOR = new UnpooledByteBufAllocator(false, true);

    private Substitutes() {}

    /** Draws from the generator of the current run, even if it is kept in a static field. */
    public static final class SeededRandom extends SecureRandom {
        private static final long serialVersionUID = 1;

        public SeededRandom() {
            super(null, null);
        }

        @Override
        public void nextBytes(byte[] bytes) {
            // A class is initialized only in the first run that uses it, which must not change that run.
            if (bytes.length > Integer.BYTES || !isInitializingClass()) {
                World.current().random().nextBytes(bytes);
            }
        }

        private static boolean isInitializingClass() {
            return StackWalker.getInstance()
                    .walk(frames -> frames.limit(8)
                            .anyMatch(frame -> frame.getMethodName().equals("<clinit>")));
        }
    }

    /** Replaces the generator with which Atomix chooses its election timeouts. */
    public static final class ElectionRandom extends Random {
        private static final long serialVersionUID = 1;

        public ElectionRandom() {
            super(World.current().random().nextLong());
        }
    }

    /** Runs its task on the worker thread of the calling process. */
    public static final class WorkerThread extends Thread {
        private final Runnable task;

        public WorkerThread(Runnable task, String name) {
            super(name);
            this.task = task;
        }

        @Override
        public synchronized void start() {
            thread().host().worker().execute(task);
        }
    }

    /** Runs its tasks on the worker thread of the calling process. */
    public static final class Pool extends ThreadPoolExecutor {
        public Pool(int core, int max, long idle, TimeUnit unit, BlockingQueue<Runnable> queue, ThreadFactory threads) {
            super(core, max, idle, unit, queue, threads);
        }

        @Override
        public void execute(Runnable task) {
            thread().host().worker().execute(task);
        }
    }

    private static SimLoop thread() {
        return Objects.requireNonNull(World.current().loop(), "the server was called outside a simulated process");
    }

    public static long nanoTime() {
        return thread().host().nanos();
    }

    public static long currentTimeMillis() {
        return now().toEpochMilli();
    }

    public static Instant now() {
        return thread().host().now();
    }

    public static UUID randomUUID() {
        SplittableRandom random = World.current().random();
        return new UUID(random.nextLong(), random.nextLong());
    }

    public static int nextInt(ThreadLocalRandom replaced) {
        return World.current().random().nextInt();
    }

    public static int nextInt(ThreadLocalRandom replaced, int bound) {
        return World.current().random().nextInt(bound);
    }

    public static long nextLong(ThreadLocalRandom replaced) {
        return World.current().random().nextLong();
    }

    public static long nextLong(ThreadLocalRandom replaced, long bound) {
        return World.current().random().nextLong(bound);
    }

    public static long nextLong(ThreadLocalRandom replaced, long origin, long bound) {
        return World.current().random().nextLong(origin, bound);
    }

    public static double nextDouble(ThreadLocalRandom replaced) {
        return World.current().random().nextDouble();
    }

    /** Replaces the identity hash code, which determines the order in which hash tables are iterated. */
    public static int identity(int assigned) {
        return assigned != 0 ? assigned : World.current().nextIdentity();
    }

    /** The JDK's immutable sets are iterated in another order in each JVM. */
    public static <T> Set<T> copyOf(Collection<T> values) {
        return Collections.unmodifiableSet(new LinkedHashSet<>(values));
    }

    public static <K, V> Map<K, V> copyOf(Map<K, V> values) {
        return Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }

    public static Object get(FastThreadLocal<?> variable) {
        Map<Object, Object> values = thread().threadLocals();
        if (!values.containsKey(variable)) {
            values.put(variable, variable.get());
            variable.remove();
        }
        return values.get(variable);
    }

    public static @Nullable Object getIfExists(FastThreadLocal<?> variable) {
        return thread().threadLocals().get(variable);
    }

    public static void set(FastThreadLocal<?> variable, Object value) {
        thread().threadLocals().put(variable, value);
    }

    public static void remove(FastThreadLocal<?> variable) {
        thread().threadLocals().remove(variable);
    }

    public static Logger getLogger(Class<?> type) {
        return new TraceLogger();
    }

    public static Logger getLogger(String name) {
        return new TraceLogger();
    }
}
