package org.trestle.cluster.raft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.log.LogException;

/**
 * Renames the log's files to use ASCII digits. Atomix formats the numbers in file names with the default locale and
 * cannot find the files under another one. A process with an Arabic or Persian locale creates {@code raft-١.log}.
 */
final class LogFileNameNormalizer {
    private static final Logger LOG = LoggerFactory.getLogger(LogFileNameNormalizer.class);

    private LogFileNameNormalizer() {}

    /**
     * Renames the files with non-ASCII digits. If the target exists and the source was never written, deletes the
     * source.
     */
    static void plain(Path directory) throws IOException, LogException {
        List<Path> all;
        try (Stream<Path> files = Files.list(directory)) {
            all = files.toList();
        }
        for (Path file : all) {
            String path = file.toUri().getPath(); // decodes the bytes as UTF-8, regardless of the locale
            String name = path.substring(path.lastIndexOf('/') + 1);
            String plain = plain(name);
            if (!name.startsWith(LogDirectory.PREFIX + "-") || name.equals(plain)) {
                continue;
            }
            Path target = directory.resolve(plain);
            if (!Files.exists(target)) {
                Files.move(file, target);
                LOG.info("renamed log file {} to {}", name, plain);
            } else if (LogSegmentScanner.isNeverFlushed(file, 0)) {
                Files.delete(file);
            } else {
                throw new LogException("there are two files in " + directory + " for one part of the log: " + name
                        + " and " + plain + "." + LogVerifier.ADVICE);
            }
        }
    }

    private static String plain(String name) {
        StringBuilder plain = new StringBuilder(name.length());
        name.codePoints()
                .forEach(character -> plain.appendCodePoint(
                        Character.isDigit(character) ? '0' + Character.digit(character, 10) : character));
        return plain.toString();
    }
}
