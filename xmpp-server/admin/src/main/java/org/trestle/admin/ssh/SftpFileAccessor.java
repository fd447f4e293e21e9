package org.trestle.admin.ssh;

import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.security.Principal;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.sshd.common.AttributeRepository.AttributeKey;
import org.apache.sshd.server.session.ServerSession;
import org.apache.sshd.sftp.server.DirectoryHandle;
import org.apache.sshd.sftp.server.FileHandle;
import org.apache.sshd.sftp.server.Handle;
import org.apache.sshd.sftp.server.SftpEventListener;
import org.apache.sshd.sftp.server.SftpFileSystemAccessor;
import org.apache.sshd.sftp.server.SftpSubsystemProxy;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Operator;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;

/**
 * Exposes the node's {@code pki} directory over SFTP, without subdirectories. Only administrators can write. Only
 * certificates, certificate requests and the output of commands can be downloaded, because other files may contain keys
 * or passwords. An uploaded file becomes visible when it is complete.
 */
final class SftpFileAccessor implements SftpFileSystemAccessor, SftpEventListener {
    /**
     * Marks a file that the client closed explicitly. An upload without this mark was interrupted and is incomplete.
     */
    private static final AttributeKey<Boolean> CLOSED_BY_CLIENT = new AttributeKey<>();

    private final PkiDirectory files;
    private final SshAccounts callers;

    SftpFileAccessor(PkiDirectory files, SshAccounts callers) {
        this.files = files;
        this.callers = callers;
    }

    /**
     * Resolves every client path. It accepts only the root directory and file names directly in it, whether or not they
     * exist.
     */
    @Override
    public Path resolveLocalFilePath(SftpSubsystemProxy client, Path root, String name) throws IOException {
        caller(client);
        Path path = SftpFileSystemAccessor.super.resolveLocalFilePath(client, root, name);
        Path plain = path.toAbsolutePath().normalize();
        if (plain.getNameCount() > 1 || (plain.getNameCount() == 1 && !files.isName(name(plain)))) {
            throw new NoSuchFileException(name, null, "directories are not supported");
        }
        return path;
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    private Operator caller(SftpSubsystemProxy client) throws IOException {
        Operator caller = callers.find(client.getServerSession().getUsername());
        if (caller == null) {
            throw new AccessDeniedException("this account no longer has SSH access");
        }
        return caller;
    }

    private void requireWriteAccess(SftpSubsystemProxy client, Path file) throws IOException {
        if (caller(client).role() != Operator.Role.ADMIN) {
            throw new AccessDeniedException(name(file), null, "only administrators can modify files");
        }
    }

    @Override
    public SeekableByteChannel openFile(
            SftpSubsystemProxy client,
            @Nullable FileHandle opened,
            Path file,
            @Nullable String handle,
            Set<? extends OpenOption> options,
            FileAttribute<?> @Nullable ... attributes)
            throws IOException {
        String name = name(file);
        try {
            if (!options.contains(StandardOpenOption.WRITE)) {
                return download(client, name);
            }
            requireWriteAccess(client, file);
            // Refuse to append to an existing file, because an upload always starts empty. The check is skipped for a
            // request without an SFTP file handle (opened == null), which has no effect. OpenSSH's scp sends such a
            // request after an upload, to set the file's length.
            if (opened != null
                    && files.has(name)
                    && (opened.isOpenAppend() || options.contains(StandardOpenOption.APPEND))) {
                throw new AccessDeniedException(name, null, "only complete files can be uploaded");
            }
            return new SftpUploadFile(files, name);
        } catch (PkiException unusable) {
            throw new AccessDeniedException(name, null, unusable.getMessage());
        }
    }

    private SeekableByteChannel download(SftpSubsystemProxy client, String name) throws IOException, PkiException {
        if (!files.has(name)) {
            throw new NoSuchFileException(name);
        }
        if (files.isCommandOutput(name)) {
            if (ConsoleCommand.Permission.of(caller(client).role()) != ConsoleCommand.Permission.CHANGE) {
                throw new AccessDeniedException(name, null, "a read-only account cannot download this file");
            }
            return Files.newByteChannel(files.path(name), StandardOpenOption.READ);
        }
        byte[] content = files.publicContent(name);
        if (content == null) {
            throw new AccessDeniedException(name, null, "files that may contain secrets cannot be downloaded");
        }
        return new SftpDownloadChannel(content);
    }

    @Override
    public void closing(ServerSession session, String remote, Handle local) {
        local.setAttribute(CLOSED_BY_CLIENT, true);
    }

    @Override
    public void closeFile(
            SftpSubsystemProxy client,
            @Nullable FileHandle opened,
            Path file,
            @Nullable String handle,
            @Nullable Channel channel,
            Set<? extends OpenOption> options)
            throws IOException {
        try (channel) {
            if (channel instanceof SftpUploadFile upload
                    && opened != null
                    && opened.getAttribute(CLOSED_BY_CLIENT) != null) {
                upload.commit();
            }
        }
    }

    @Override
    public DirectoryStream<Path> openDirectory(
            SftpSubsystemProxy client, DirectoryHandle opened, Path folder, String handle, LinkOption... options)
            throws IOException {
        List<Path> found;
        try {
            found = files.list().stream().map(folder::resolve).toList();
        } catch (PkiException unreadable) {
            throw new IOException(unreadable.getMessage(), unreadable);
        }
        return new DirectoryStream<>() {
            @Override
            public java.util.Iterator<Path> iterator() {
                return found.iterator();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void removeFile(SftpSubsystemProxy client, Path file, boolean folder) throws IOException {
        requireWriteAccess(client, file);
        if (folder || !files.has(name(file))) {
            throw new NoSuchFileException(name(file));
        }
        files.delete(name(file));
    }

    @Override
    public void renameFile(SftpSubsystemProxy client, Path from, Path to, Collection<CopyOption> options)
            throws IOException {
        requireWriteAccess(client, to);
        if (files.has(name(to)) && !options.contains(StandardCopyOption.REPLACE_EXISTING)) {
            throw new FileAlreadyExistsException(name(to));
        }
        files.rename(name(from), name(to));
    }

    @Override
    public void createDirectory(SftpSubsystemProxy client, Path folder) throws IOException {
        throw new AccessDeniedException(name(folder), null, "directories are not supported");
    }

    @Override
    public void createLink(SftpSubsystemProxy client, Path link, Path existing, boolean symbolic) throws IOException {
        throw new AccessDeniedException(name(link), null, "links are not supported");
    }

    @Override
    public void copyFile(SftpSubsystemProxy client, Path from, Path to, Collection<CopyOption> options)
            throws IOException {
        throw new AccessDeniedException(name(to), null, "only complete files can be uploaded");
    }

    // Clients set the times, modes and owners of uploaded files. These requests are ignored because the node owns all
    // files.

    @Override
    public void setFileAttribute(
            SftpSubsystemProxy client,
            Path file,
            String view,
            String attribute,
            @Nullable Object value,
            LinkOption... options) {}

    @Override
    public void setFileOwner(SftpSubsystemProxy client, Path file, Principal value, LinkOption... options) {}

    @Override
    public void setGroupOwner(SftpSubsystemProxy client, Path file, Principal value, LinkOption... options) {}

    @Override
    public void setFilePermissions(
            SftpSubsystemProxy client, Path file, Set<PosixFilePermission> permissions, LinkOption... options) {}

    @Override
    public void setFileAccessControl(SftpSubsystemProxy client, Path file, List<AclEntry> acl, LinkOption... options) {}

    @Override
    public void applyExtensionFileAttributes(
            SftpSubsystemProxy client, Path file, Map<String, byte[]> extensions, LinkOption... options) {}

    @Override
    public UserPrincipal resolveFileOwner(SftpSubsystemProxy client, Path file, UserPrincipal name) {
        return name;
    }

    @Override
    public GroupPrincipal resolveGroupOwner(SftpSubsystemProxy client, Path file, GroupPrincipal name) {
        return name;
    }
}
