package org.trestle.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

@ExtendWith(RecordFileOperations.class)
final class FileRecordingTest {
    @Test
    void onlyFlushesRuleOutStates(@TempDir Path data, @TempDir Path crashed) throws Exception {
        FileRecording<String> recording = FileRecording.of(data, "nothing", files -> {
            Files.writeString(data.resolve("file"), "x".repeat(1024));
            DurableFiles.force(data.resolve("file"));
            files.acknowledge("file");
            DurableFiles.force(data);
            files.acknowledge("directory");
        });
        Map<String, Set<String>> statesByFlushed = new HashMap<>();
        recording.forEachCrash(crashed, flushed -> {
            Path file = crashed.resolve("file");
            String sectors = Files.exists(file)
                    ? Files.readString(file).replaceAll("(.)\\1{511}", "$1").replace('\0', '0')
                    : "absent";
            statesByFlushed.computeIfAbsent(flushed, first -> new HashSet<>()).add(sectors);
        });
        assertEquals(
                Map.of(
                        "nothing",
                        Set.of("absent", "", "00", "x0", "0x", "xx"),
                        "file",
                        Set.of("absent", "xx"),
                        "directory",
                        Set.of("xx")),
                statesByFlushed);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void onlyACopyStoresWhatAFailedFlushHasLost(@TempDir Path data, @TempDir Path crashed) {
        String content = "x" + "\0".repeat(9000) + "y" + "\0".repeat(9000);
        Path file = data.resolve("file");
        DiskFault.forEach(fault -> {
            Files.write(file, new byte[content.length()]);
            FileRecording<String> recording = FileRecording.of(data, "written", files -> {
                files.inject(fault);
                Files.writeString(file, content);
                fault.retrying(() -> {
                    DurableFiles.force(file);
                    return file;
                });
                files.acknowledge(fault.hasOccurred() ? "lost" : "durable");
                files.acknowledge("written");
                fault.retrying(() -> {
                    DurableFiles.rewrite(file);
                    return file;
                });
                files.acknowledge("durable");
            });
            recording.forEachCrash(crashed, state -> {
                if (!state.equals("written")) {
                    assertEquals(
                            state.equals("durable"),
                            Files.readString(crashed.resolve("file")).equals(content));
                }
            });
        });
    }
}
