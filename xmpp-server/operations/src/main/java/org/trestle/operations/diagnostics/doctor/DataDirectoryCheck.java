package org.trestle.operations.diagnostics.doctor;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;

/**
 * Checks that the owner of a data directory can read and write every file in it, which may not be so after root has
 * restored files. The check may run as a different user than the node, so it inspects ownership and permissions instead
 * of opening the files. It changes nothing.
 */
public final class DataDirectoryCheck {
    private final Path data;
    private final UserPrincipal owner;
    private final List<Path> inaccessible = new ArrayList<>();

    private DataDirectoryCheck(Path data, UserPrincipal owner) {
        this.data = data;
        this.owner = owner;
    }

    /**
     * Returns the name of the directory's owner if the owner can access the directory but the current user cannot, and
     * null otherwise.
     */
    public static @Nullable String hiddenBy(Path data) throws IOException {
        return hiddenBy(data, Files.isReadable(data) && Files.isExecutable(data));
    }

    static @Nullable String hiddenBy(Path data, boolean isOpen) throws IOException {
        DataDirectoryCheck files = new DataDirectoryCheck(data, Files.getOwner(data));
        files.check(data);
        return isOpen || !files.inaccessible.isEmpty() ? null : files.owner.getName();
    }

    public static List<DiagnosticFinding> findings(Path data) throws IOException {
        // Neither the walk nor the suggested "chown -R" follows a link.
        DataDirectoryCheck files =
                new DataDirectoryCheck(Files.isSymbolicLink(data) ? data.toRealPath() : data, Files.getOwner(data));
        files.walk();
        return files.inaccessible.stream().map(files::finding).limit(1).toList();
    }

    private DiagnosticFinding finding(Path file) {
        String others = inaccessible.size() == 1 ? "" : " (and " + (inaccessible.size() - 1) + " more)";
        return new DiagnosticFinding(
                Layer.MACHINE,
                EnumSet.allOf(HealthCheckCategory.class),
                "the node's user " + owner.getName() + " cannot read and write " + file + others,
                "type: chown -R " + owner.getName() + " " + data + " && chmod -R u+rwX " + data);
    }

    private void walk() throws IOException {
        Files.walkFileTree(data, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                    throws IOException {
                if (isFileSystemOwned(directory)) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                check(directory);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (attributes.isRegularFile()) {
                    check(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, @Nullable IOException failure) throws IOException {
                if (Files.exists(file) && !isFileSystemOwned(file)) {
                    check(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /** A volume of its own has this directory, which belongs to root and which the node never uses. */
    private static boolean isFileSystemOwned(Path file) {
        return file.endsWith("lost+found");
    }

    private void check(Path file) throws IOException {
        PosixFileAttributes attributes = Files.readAttributes(file, PosixFileAttributes.class);
        Set<PosixFilePermission> allowed = attributes.permissions();
        boolean isOpen = attributes.owner().equals(owner)
                ? allowed.containsAll(Set.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE))
                : allowed.containsAll(Set.of(PosixFilePermission.OTHERS_READ, PosixFilePermission.OTHERS_WRITE));
        // Skip the check for a node that runs as root: root can access everything, and its files may be read-only on
        // purpose.
        if (!isOpen && !owner.getName().equals("root")) {
            inaccessible.add(file);
        }
    }
}
