package org.trestle.operations.backup.schedule;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.io.DurableFiles;
import org.trestle.store.blob.BlobStore;

/** A place that keeps backups by name. A name is valid as a {@link BlobStore#NAME}. All methods block. */
sealed interface BackupDestination {

    /** Returns the directory in which a backup is written before it is {@linkplain #publish published}. */
    Path workDirectory();

    /** Makes a finished file durable under a name. The caller deletes the file if it still exists. */
    void publish(Path file, String name) throws IOException;

    InputStream open(String name) throws IOException;

    List<String> names() throws IOException;

    void delete(String name) throws IOException;

    /** Returns the path or the URL of a backup. */
    String locate(String name);

    /** A directory of the node that takes the backup. */
    record Directory(Path workDirectory) implements BackupDestination {
        private static final String EXTENSION = ".bak";

        private Path file(String name) {
            return workDirectory.resolve(name + EXTENSION);
        }

        @Override
        public void publish(Path file, String name) throws IOException {
            DurableFiles.rename(file, file(name));
        }

        @Override
        public InputStream open(String name) throws IOException {
            return Files.newInputStream(file(name));
        }

        @Override
        public List<String> names() throws IOException {
            try (Stream<Path> files = Files.list(workDirectory)) {
                return files.map(file -> String.valueOf(file.getFileName()))
                        .filter(name -> name.endsWith(EXTENSION))
                        .map(name -> name.substring(0, name.length() - EXTENSION.length()))
                        .toList();
            }
        }

        @Override
        public void delete(String name) throws IOException {
            Files.deleteIfExists(file(name));
        }

        @Override
        public String locate(String name) {
            return file(name).toString();
        }
    }

    /** An S3 bucket. An upload needs the size of its object, so the backup is first written to the node's disk. */
    record Bucket(BlobStore store, String url, Path workDirectory) implements BackupDestination {
        @Override
        public void publish(Path file, String name) throws IOException {
            try (InputStream content = Files.newInputStream(file)) {
                store.put(name, Files.size(file), content);
            }
        }

        @Override
        public InputStream open(String name) throws IOException {
            return store.open(name, 0);
        }

        @Override
        public List<String> names() throws IOException {
            List<String> names = new ArrayList<>();
            store.list(name -> {
                if (name.startsWith(BackupSeries.PREFIX)) {
                    names.add(name);
                }
            });
            return names;
        }

        @Override
        public void delete(String name) throws IOException {
            store.delete(name);
        }

        @Override
        public String locate(String name) {
            return url + name;
        }
    }
}
