package org.trestle.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordingChannel;

/** Repeats the calls that strace has seen in a directory for a {@link FileRecording}, which cannot observe native code. */
record SystemCallTrace(Path directory, List<String> lines) {
    /** These options print each descriptor with its path, and all strings completely and in hexadecimal. */
    static final List<String> OPTIONS = List.of(
            "-y",
            "-xx",
            "-s",
            "65536",
            "-e",
            "trace=/^(pread64|pwrite64|fsync|ftruncate|unlink|mkdir)(at)?$",
            "-e",
            "raw=pread64");

    /** Matches the name, the path, the written bytes, the offset or size, and the result. */
    private static final Pattern CALL = Pattern.compile(
            "(\\w+?)(?:at)?\\((?:AT_FDCWD[^,]*, )?\\d*[<\"]([^>\"]*)[>\"](?:, \"([^\"]*)\", \\d+)?(?:, (\\d+))?\\) += (.*)");

    /** Shows in the trace that the operations up to this one must survive. The marker is a call that fails. */
    static void acknowledge(Path directory, long sequence) {
        assertFalse(directory.resolve("acknowledged/" + sequence).toFile().mkdir());
    }

    boolean hasInjectedError() {
        return lines.stream().anyMatch(line -> line.endsWith("(INJECTED)"));
    }

    /** @param copy has the files with which the traced directory began */
    FileRecording<Long> replay(Path copy, long acknowledged) throws Exception {
        return FileRecording.of(copy, acknowledged, files -> {
            for (String line : lines) {
                Matcher call = CALL.matcher(line);
                if (call.matches()) {
                    Path path = Path.of(new String(bytes(call.group(2)), UTF_8));
                    if (path.startsWith(directory)) {
                        repeat(call, copy.resolve(directory.relativize(path)), files);
                    }
                }
            }
        });
    }

    private static void repeat(Matcher call, Path path, FileRecording<Long> files) throws IOException {
        String name = call.group(1);
        boolean failed = call.group(5).startsWith("-1");
        if (name.equals("mkdir")) {
            files.acknowledge(Long.valueOf(path.getFileName().toString()));
        } else if (name.equals("fsync")) {
            flush(path, failed, files);
        } else if (name.equals("unlink")) {
            Files.deleteIfExists(path);
        } else if (!failed) {
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                long position = Long.parseLong(call.group(4));
                if (name.equals("ftruncate")) {
                    file.setLength(position);
                } else {
                    file.seek(position);
                    file.write(bytes(call.group(3)));
                }
            }
        }
    }

    private static void flush(Path path, boolean failed, FileRecording<Long> files) throws IOException {
        if (!Files.exists(path)) {
            Files.createFile(path);
        }
        try (RecordingChannel channel = RecordingChannel.open(path, StandardOpenOption.READ)) {
            if (failed) {
                files.inject(DiskFault.immediate());
                assertThrows(IOException.class, channel::sync);
            } else {
                channel.sync();
            }
        }
    }

    private static byte[] bytes(String escaped) {
        return HexFormat.of().parseHex(escaped.replace("\\x", ""));
    }
}
