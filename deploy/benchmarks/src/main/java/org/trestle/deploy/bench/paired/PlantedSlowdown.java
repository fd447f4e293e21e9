package org.trestle.deploy.bench.paired;

import com.sun.management.OperatingSystemMXBean;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** A Java agent that makes its process use 5 % more CPU time while a file exists. It may use no other class of this module. */
public final class PlantedSlowdown {
    static final int PERCENT = 5;
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private PlantedSlowdown() {}

    static Path writeJar(Path file) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", PlantedSlowdown.class.getName());
        String entry = PlantedSlowdown.class.getName().replace('.', '/') + ".class";
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest);
                InputStream code = Objects.requireNonNull(PlantedSlowdown.class.getResourceAsStream("/" + entry))) {
            jar.putNextEntry(new JarEntry(entry));
            code.transferTo(jar);
        }
        return file;
    }

    public static void premain(String switchFile) {
        Thread thread = new Thread(() -> run(new File(switchFile)), "planted");
        thread.setDaemon(true);
        thread.start();
    }

    private static void run(File switchFile) {
        OperatingSystemMXBean process = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long othersBefore = 0;
        while (true) {
            LockSupport.parkNanos(INTERVAL_NANOS);
            long own = threads.getCurrentThreadCpuTime();
            long others = Math.max(othersBefore, process.getProcessCpuTime() - own);
            long extra = switchFile.exists() ? (others - othersBefore) * PERCENT / 100 : 0;
            othersBefore = others;
            long until = threads.getCurrentThreadCpuTime() + extra;
            while (threads.getCurrentThreadCpuTime() < until) {
                Thread.onSpinWait();
            }
        }
    }
}
