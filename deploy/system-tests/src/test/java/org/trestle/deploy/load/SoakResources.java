package org.trestle.deploy.load;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.WebApi;

/** Samples what one node holds during a soak run, and finds what still grows in the second half. */
final class SoakResources {
    /** The option with which a node reports its native memory. */
    static final String JAVA_OPTION = "-XX:NativeMemoryTracking=summary";

    private static final String OPERATOR = "sampler";
    private static final String PASSWORD = "the sampler's password";
    private static final double MIB = 1 << 20;

    /** The growth from the third quarter to the fourth that still counts as level, because sessions come and go. */
    private static final double NOISE = 0.05;

    private enum Resource {
        HEAP("heap after a collection, MiB"),
        NATIVE("native memory, MiB"),
        RESIDENT("resident memory, MiB"),
        DESCRIPTORS("file descriptors"),
        THREADS("threads"),
        STATE("replicated rows, KiB");

        final String label;

        Resource(String label) {
            this.label = label;
        }
    }

    private final NodeProcess node;
    private final List<Map<Resource, Double>> samples = new CopyOnWriteArrayList<>();

    SoakResources(NodeProcess node) {
        this.node = node;
        node.commandWithInput(PASSWORD + "\n", "user", "add", OPERATOR, "admin", "--password-file", "-");
    }

    /** Takes a sample, unless a fault keeps the node from answering. */
    void sample() {
        try {
            jcmd("GC.run");
            Map<String, Double> metrics = new WebApi(node, OPERATOR, PASSWORD).metrics();
            String memory = jcmd("VM.native_memory");
            Map<Resource, Double> sample = new EnumMap<>(Resource.class);
            // After a full collection, the old generation has all live objects.
            sample.put(Resource.HEAP, sum(metrics, "jvm_memory_used_bytes.*G1 Old Gen.*") / MIB);
            sample.put(Resource.NATIVE, (committedKib(memory, "Total:") - committedKib(memory, "Java Heap")) / 1024);
            sample.put(Resource.RESIDENT, sum(metrics, "process_resident_memory_bytes.*") / MIB);
            sample.put(Resource.DESCRIPTORS, sum(metrics, "process_open_fds.*"));
            sample.put(Resource.THREADS, sum(metrics, "jvm_threads_current.*"));
            sample.put(Resource.STATE, sum(metrics, "cluster_state_bytes.*") / 1024);
            samples.add(sample);
            System.out.println("soak: " + node + " holds " + sample);
        } catch (IOException | AssertionError unavailable) {
            System.out.println("soak: no sample of " + node + ": " + unavailable.getMessage());
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private String jcmd(String command) throws IOException, InterruptedException {
        String program = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        return Shell.run(program, Long.toString(node.pid()), command);
    }

    private static double sum(Map<String, Double> metrics, String pattern) throws IOException {
        return metrics.entrySet().stream()
                .filter(metric -> metric.getKey().matches(pattern))
                .map(Map.Entry::getValue)
                .reduce(Double::sum)
                .orElseThrow(() -> new IOException("there is no metric " + pattern));
    }

    private static double committedKib(String report, String title) throws IOException {
        Matcher committed = Pattern.compile(title + ".*committed=([0-9]+)KB").matcher(report);
        if (!committed.find()) {
            throw new IOException("the report of the native memory has no line " + title);
        }
        return Double.parseDouble(committed.group(1));
    }

    int sampleCount() {
        return samples.size();
    }

    /** @param quarter from 0 to 3 */
    private double median(Resource resource, int quarter) {
        List<Double> sorted = samples.subList(quarter * samples.size() / 4, (quarter + 1) * samples.size() / 4).stream()
                .map(sample -> sample.get(resource))
                .sorted()
                .toList();
        return sorted.isEmpty() ? Double.NaN : sorted.get(sorted.size() / 2);
    }

    /** Returns the resources whose median in the last quarter of the run is clearly above that of the third. */
    List<String> growing() {
        List<String> growing = new ArrayList<>();
        for (Resource resource : Resource.values()) {
            if (median(resource, 3) > (1 + NOISE) * median(resource, 2)) {
                growing.add(resource.label);
            }
        }
        return growing;
    }

    String table() {
        StringBuilder table = new StringBuilder(
                "\n| " + node + ", median | first quarter | second | third | fourth |\n|---|---|---|---|---|\n");
        for (Resource resource : Resource.values()) {
            table.append("| ").append(resource.label);
            for (int quarter = 0; quarter < 4; quarter++) {
                table.append(String.format(Locale.ROOT, " | %.1f", median(resource, quarter)));
            }
            table.append(" |\n");
        }
        return table.toString();
    }
}
