package org.trestle.runtime.pki;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.pki.PemText;

/**
 * The node's file area, which holds the files that operators refer to by name. It is the directory {@code pki} of the
 * data directory, which only the node's user can access. Installed certificates are stored there in folders named by a
 * hash of their content, so that files with the same name never overwrite each other.
 */
public final class PkiDirectory {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,99}");
    private static final String FOLDER_PREFIX = "installed-";
    private static final int FOLDER_BYTES = 8;
    private static final FileAttribute<Set<PosixFilePermission>> OWNERS_FOLDER =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    /** The suffix of a file that is still being written. */
    private static final String TEMP_SUFFIX = ".new";

    /**
     * The subdirectory that records which files are command output, such as backups. It holds an empty marker file for
     * each.
     */
    private static final String OUTPUT_MARKERS = ".command-output";

    private final Path directory;

    private PkiDirectory(Path directory) {
        this.directory = directory;
    }

    /** Opens the file area of a data directory and creates it if necessary. */
    public static PkiDirectory in(Path data) throws IOException {
        Path directory = data.resolve("pki");
        DurableFiles.createDirectories(directory, OWNERS_FOLDER);
        return new PkiDirectory(directory);
    }

    /** Returns the sorted names of the files that operators can refer to in commands. */
    public List<String> list() throws PkiException {
        return names(Files::isRegularFile).stream()
                .filter(name -> !name.endsWith(TEMP_SUFFIX))
                .toList();
    }

    private List<String> names(Predicate<Path> filter) throws PkiException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(filter)
                    .map(file -> file.getFileName().toString())
                    .sorted()
                    .toList();
        } catch (IOException unreadable) {
            throw new PkiException(directory + " cannot be read: " + unreadable.getMessage(), unreadable);
        }
    }

    /** Returns whether {@code name} is a valid file name. */
    public boolean isName(String name) {
        return NAME.matcher(name).matches() && !name.endsWith(TEMP_SUFFIX) && !name.startsWith(FOLDER_PREFIX);
    }

    /** Returns the directory that contains the files. */
    public Path directory() {
        return directory;
    }

    public boolean has(String name) {
        return NAME.matcher(name).matches() && Files.isRegularFile(directory.resolve(name));
    }

    /** Returns the path of a file. */
    public Path path(String name) throws PkiException {
        if (!NAME.matcher(name).matches()) {
            throw new PkiException(
                    "\"" + name + "\" is not a valid file name: use at most 100 letters, digits, dots, hyphens and "
                            + "underscores");
        }
        return directory.resolve(name);
    }

    public byte[] read(String name) throws PkiException {
        return read(path(name), name);
    }

    private static byte[] read(Path file, String name) throws PkiException {
        try {
            return Files.readAllBytes(file);
        } catch (IOException unreadable) {
            throw new PkiException("there is no file " + name + " on this node (\"pki list\" shows the files)");
        }
    }

    /** Atomically writes a file and replaces any file of the same name. */
    public Path store(String name, byte[] content) throws PkiException {
        Path file = path(name);
        try {
            unmark(name);
            DurableFiles.write(file, content);
            return file;
        } catch (IOException unwritable) {
            throw new PkiException(file + " cannot be written: " + unwritable.getMessage(), unwritable);
        }
    }

    /**
     * Returns a file's content for display to any operator. Returns null if the file holds anything other than
     * certificates and certificate signing requests. Text outside the PEM blocks is removed, because it may contain a
     * password.
     */
    public byte @Nullable [] publicContent(String name) {
        try {
            byte[] content = read(name);
            List<Object> objects = PkiReader.read(name, content);
            if (!objects.stream()
                    .allMatch(object ->
                            object instanceof X509CertificateHolder || object instanceof PKCS10CertificationRequest)) {
                return null;
            }
            byte[] pem = PemText.write(objects.toArray());
            boolean plainDer = objects.size() == 1 && Arrays.equals(content, der(objects.get(0)));
            return plainDer || withoutLineEnds(content).equals(withoutLineEnds(pem)) ? content : pem;
        } catch (PkiException | IOException failure) {
            return null;
        }
    }

    private static byte[] der(Object object) throws IOException {
        return object instanceof X509CertificateHolder certificate
                ? certificate.getEncoded()
                : ((PKCS10CertificationRequest) object).getEncoded();
    }

    private static String withoutLineEnds(byte[] text) {
        return new String(text, StandardCharsets.ISO_8859_1).replace("\r", "").replace("\n", "");
    }

    /**
     * Creates a temporary file for an upload, accessible only to the node's user. {@link #keep} gives it its final
     * name.
     */
    public Path temporaryFile() throws IOException {
        return Files.createTempFile(directory, "upload-", TEMP_SUFFIX);
    }

    /** Renames a file from {@link #temporaryFile} to its final name and replaces any file of that name. */
    public void keep(Path temporaryFile, String name) throws IOException {
        unmark(name);
        DurableFiles.rename(temporaryFile, directory.resolve(name));
    }

    /** Like {@link #keep}, for a file that a command has written for the operator to download. */
    public void keepCommandOutput(Path temporaryFile, String name) throws IOException {
        keep(temporaryFile, name);
        mark(name);
    }

    /** Returns whether a command wrote the file, such as a backup or a support bundle. Backups omit these files. */
    public boolean isCommandOutput(String name) {
        return has(name) && Files.exists(marker(name));
    }

    public void rename(String from, String to) throws IOException {
        boolean output = isCommandOutput(from);
        unmark(to);
        DurableFiles.rename(directory.resolve(from), directory.resolve(to));
        unmark(from);
        if (output) {
            mark(to);
        }
    }

    public void delete(String name) throws IOException {
        DurableFiles.delete(directory.resolve(name));
        unmark(name);
    }

    private Path marker(String name) {
        return directory.resolve(OUTPUT_MARKERS).resolve(name);
    }

    private void mark(String name) throws IOException {
        DurableFiles.createDirectories(directory.resolve(OUTPUT_MARKERS), OWNERS_FOLDER);
        Files.write(marker(name), new byte[0]);
        DurableFiles.force(directory.resolve(OUTPUT_MARKERS));
    }

    private void unmark(String name) throws IOException {
        if (Files.exists(marker(name))) {
            DurableFiles.delete(marker(name));
        }
    }

    /**
     * The role of a file in an installed certificate, in the order of the install command's arguments. Each file is
     * stored under the name of its role, because the operator's file names are arbitrary.
     */
    public enum Role {
        KEY,
        CERTIFICATE,
        BUNDLE;

        private String file() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Stores a key, its certificate and an optional bundle. Returns the folder name, which is the same for the same
     * content.
     */
    public String install(List<PkiFile> files) throws PkiException {
        String folder = folder(files);
        Path target = directory.resolve(folder);
        if (Files.isDirectory(target)) {
            return folder;
        }
        try {
            Path fresh = Files.createTempDirectory(directory, FOLDER_PREFIX, OWNERS_FOLDER);
            Iterator<PkiFile> next = files.iterator();
            for (Role role : Role.values()) {
                if (next.hasNext()) {
                    DurableFiles.write(fresh.resolve(role.file()), next.next().bytes());
                }
            }
            DurableFiles.rename(fresh, target);
            return folder;
        } catch (IOException unwritable) {
            throw new PkiException(target + " cannot be written: " + unwritable.getMessage(), unwritable);
        }
    }

    /**
     * Returns the name of the folder in which these files are installed. It is derived from a hash of their content.
     */
    static String folder(List<PkiFile> files) {
        return FOLDER_PREFIX + digest(files);
    }

    private static String digest(List<PkiFile> files) {
        MessageDigest digest = Digests.sha256();
        for (PkiFile file : files) {
            byte[] name = file.name().getBytes(StandardCharsets.UTF_8);
            digest.update(ByteBuffer.allocate(2 * Integer.BYTES)
                    .putInt(name.length)
                    .putInt(file.bytes().length)
                    .flip());
            digest.update(name);
            digest.update(file.bytes());
        }
        return HexFormat.of().formatHex(digest.digest(), 0, FOLDER_BYTES);
    }

    /**
     * Reads one file of an installed certificate, and labels it with the operator's file name.
     *
     * @param folder the certificate's subdirectory; null if the file is at the top level of this directory
     */
    public PkiFile installed(@Nullable String folder, Role role, String name) throws PkiException {
        return new PkiFile(
                name,
                folder == null ? read(name) : read(directory.resolve(folder).resolve(role.file()), name));
    }

    /**
     * Deletes leftover temporary files, and the folders of all installed certificates except those named in
     * {@code folders}.
     */
    public void keepOnly(Set<String> folders) throws PkiException {
        for (String file : names(Files::isRegularFile)) {
            if (file.endsWith(TEMP_SUFFIX)) {
                try {
                    Files.deleteIfExists(directory.resolve(file));
                } catch (IOException exception) {
                    // The failure is ignored, because a leftover file is harmless.
                }
            }
        }
        for (String folder : names(Files::isDirectory)) {
            if (folder.startsWith(FOLDER_PREFIX) && !folders.contains(folder)) {
                remove(folder);
            }
        }
    }

    /** Removes a folder. If that fails, it is removed at the next start. */
    public void remove(String folder) {
        Path unused = directory.resolve(folder);
        try {
            for (Role role : Role.values()) {
                Files.deleteIfExists(unused.resolve(role.file()));
            }
            Files.deleteIfExists(unused);
        } catch (IOException exception) {
            // The failure is ignored, because a leftover folder is harmless.
        }
    }
}
