package org.trestle.deploy.check;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/** Keeps the result and the log of each job in a directory of its own, under the hash of the job's inputs. */
final class ResultStore {
    private static final String RESULT = ".result";

    private final Path directory;

    ResultStore(Path directory) {
        this.directory = directory;
    }

    Path log(Job job) {
        return file(job, ".log");
    }

    /** Returns the result for the job's present inputs. */
    Optional<Result> current(Job job) {
        return Optional.of(file(job, RESULT)).filter(Files::exists).map(ResultStore::read);
    }

    /** Returns the newest result, whatever its inputs were. */
    Optional<Result> latest(Job job) {
        Path results = directory.resolve(job.name());
        if (!Files.isDirectory(results)) {
            return Optional.empty();
        }
        try (Stream<Path> files = Files.list(results)) {
            return files.filter(file -> file.toString().endsWith(RESULT))
                    .map(ResultStore::read)
                    .max(Comparator.comparing(Result::time));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Replaces the file in one step, so an interruption leaves no partial result. */
    void record(Job job, Result result) throws IOException {
        Properties values = new Properties();
        values.setProperty("commit", result.commit());
        values.setProperty("time", result.time().toString());
        values.setProperty("duration", result.duration().toString());
        values.setProperty("failures", String.join("\n", result.failures()));
        values.setProperty("skips", String.join("\n", result.skips()));
        Files.createDirectories(directory.resolve(job.name()));
        Path unfinished = file(job, ".new");
        try (Writer writer = Files.newBufferedWriter(unfinished)) {
            values.store(writer, null);
        }
        Files.move(unfinished, file(job, RESULT), StandardCopyOption.ATOMIC_MOVE);
    }

    private Path file(Job job, String extension) {
        return directory.resolve(job.name()).resolve(job.inputs() + extension);
    }

    private static Result read(Path file) {
        Properties values = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            values.load(reader);
            if (!values.containsKey("skips") || !values.containsKey("failures")) {
                throw new IOException(file + " is incomplete; delete it");
            }
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
        return new Result(
                values.getProperty("commit", ""),
                Instant.parse(values.getProperty("time", "")),
                Duration.parse(values.getProperty("duration", "")),
                values.getProperty("failures", "").lines().toList(),
                values.getProperty("skips", "").lines().toList());
    }
}
