package org.trestle.operations.diagnostics.starvation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.diagnostics.starvation.StarvationMonitor.SAMPLES_FOR_ALARM;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.operations.diagnostics.alarms.OverloadAlarms;
import org.trestle.xmpp.endpoint.admission.OverloadReporter;

final class StarvationMonitorTest {
    private static final Pattern RATE = Pattern.compile("\\+(\\d+)");
    private static final String SERVICE = "sys/fs/cgroup/trestle.slice/trestle.service/";

    private final MeterRegistry registry = new SimpleMeterRegistry();

    /** The kernel's files, in which +N is a counter that grows by N each second. */
    private final Map<String, String> files =
            new HashMap<>(Map.of("proc/self/cgroup", "0::/trestle.slice/trestle.service"));

    private StarvationMonitor monitor;
    private long seconds = 1000;

    @TempDir
    private Path root;

    @BeforeEach
    void createMonitor() {
        monitor = new StarvationMonitor("node1", root, registry);
    }

    private String alarmAfter(int samples) throws IOException {
        for (int i = 0; i < samples; i++) {
            seconds += 2;
            for (var file : files.entrySet()) {
                Path path = root.resolve(file.getKey());
                Files.createDirectories(path.getParent());
                Files.writeString(
                        path,
                        RATE.matcher(file.getValue() + "\n")
                                .replaceAll(rate -> Long.toString(seconds * Long.parseLong(rate.group(1)))));
            }
            monitor.sample(TimeUnit.SECONDS.toNanos(seconds), 2);
        }
        return monitor.now().stream()
                .map(Alarm::description)
                .collect(Collectors.joining())
                .replace("node1 is starved by its host: ", "");
    }

    private String lastingAlarm() throws IOException {
        return alarmAfter(SAMPLES_FOR_ALARM + 1);
    }

    private void threads(int count, int runningMillis, int waitingMillis) {
        for (int i = 0; i < count; i++) {
            files.put(
                    "proc/self/task/" + i + "/schedstat",
                    "+" + runningMillis + "000000 +" + waitingMillis + "000000 +50");
        }
    }

    private void pressure(String file, int percent) {
        files.put(
                file,
                "some avg10=0.00 avg60=0.00 avg300=0.00 total=+" + percent
                        + "0000\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0");
    }

    @Test
    void busyNeighborsRaiseTheAlarmOnlyIfTheyLast() throws IOException {
        threads(4, 15, 735);
        assertEquals("", alarmAfter(SAMPLES_FOR_ALARM));
        String alarm =
                "other programs leave the node 3% of the processors, so its threads spend 98% of their working time waiting for one";
        assertEquals(alarm, alarmAfter(1));
        threads(4, 15, 1);
        assertEquals(alarm, alarmAfter(SAMPLES_FOR_ALARM - 1));
        assertEquals("", alarmAfter(1));
    }

    @ParameterizedTest
    @CsvSource({"20, 95, 900", "4, 1, 30"})
    void aSaturatedOrIdleNodeIsNotStarved(int count, int runningMillis, int waitingMillis) throws IOException {
        threads(count, runningMillis, waitingMillis);
        assertEquals("", lastingAlarm());
    }

    @Test
    void theAlarmReplacesThatOfAnOverloadAtOnce() throws IOException {
        Gauge.builder(OverloadReporter.OVERLOADED_METER, () -> 1).register(registry);
        OverloadAlarms overload = new OverloadAlarms("node1", registry);
        threads(4, 15, 735);
        assertEquals("", alarmAfter(1));
        assertEquals(1, overload.now().size());
        assertTrue(alarmAfter(1).startsWith("other programs"));
        assertEquals(List.of(), overload.now());
    }

    @ParameterizedTest
    @CsvSource({
        "0::/a.slice/b.service, a.slice/b.service",
        "0::/a.slice/b.service, a.slice",
        "0::/, .",
        "1:cpu:/a, cpu/a",
        "'4:cpu,cpuacct:/docker/1f', cpu"
    })
    void aCpuLimitIsNamedInsteadOfTheWaitsThatItCauses(String membership, String limited) throws IOException {
        threads(4, 15, 735);
        files.put("proc/self/cgroup", "5:cpuset:/other\n" + membership);
        files.put("sys/fs/cgroup/" + limited + "/cpu.stat", "nr_periods +10\nnr_throttled +8");
        assertEquals("a CPU limit stops the node in 80% of the scheduling periods", lastingAlarm());
    }

    @Test
    void stealTimeCountsUnlessTheMachineIsIdle() throws IOException {
        files.put("proc/stat", "cpu  +1 0 +1 +196 0 0 0 +2 0 0");
        assertEquals("", lastingAlarm());
        files.put("proc/stat", "cpu  +40 0 +20 +100 0 0 0 +40 0 0");
        assertEquals("the hypervisor withholds 40% of the processor time (steal time)", lastingAlarm());
    }

    @Test
    void theMachinesPressureCountsOnlyIfTheCgroupReportsNone() throws IOException {
        pressure("proc/pressure/memory", 60);
        assertEquals("threads wait for memory 60% of the time", lastingAlarm());
        pressure(SERVICE + "memory.pressure", 1);
        assertEquals("", lastingAlarm());
    }

    @Test
    void diskPressureCountsOnlyIfOtherProgramsCauseTheTraffic() throws IOException {
        pressure(SERVICE + "io.pressure", 90);
        files.put("proc/self/io", "read_bytes: 0\nwrite_bytes: +1024000\ncancelled_write_bytes: 0");
        files.put("proc/vmstat", "pgpgin 0\npgpgout +3000");
        assertEquals("", lastingAlarm());
        files.put("proc/vmstat", "pgpgin +50000\npgpgout +50000");
        assertEquals(
                "threads wait for a disk 90% of the time, and other programs cause 99% of the disk traffic",
                lastingAlarm());
    }

    @Test
    void missingAndUnknownFilesRaiseNoAlarm() throws IOException {
        pressure("proc/pressure/io", 90);
        files.put("proc/self/cgroup", "0::/../../outside");
        files.put("proc/stat", "cpu  +1 many");
        files.put("proc/self/task/1/schedstat", "");
        assertEquals("", lastingAlarm());
    }
}
