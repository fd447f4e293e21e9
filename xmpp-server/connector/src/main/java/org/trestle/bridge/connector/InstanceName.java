package org.trestle.bridge.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.runtime.config.NodeConfig;

/**
 * The name by which the cluster knows a connector: that of its host, with a suffix that tells connectors on equally named hosts apart.
 * The suffix is kept in a file, so that a drain outlasts a restart. Connectors that share a directory each lock a file of their own.
 */
final class InstanceName implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(InstanceName.class);
    private static final String FILE = "connector-instance";
    private static final Pattern SUFFIX = Pattern.compile("[0-9a-f]{4}");
    private static final int MAX_FILES = 64;

    /** Closing any channel to a file would release this process's lock on it, so a file in use is not opened again. */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private final String text;
    private final @Nullable Path file;
    private final @Nullable FileChannel lock;

    private InstanceName(String text, @Nullable Path file, @Nullable FileChannel lock) {
        this.text = text;
        this.file = file;
        this.lock = lock;
    }

    /** @param configured the operator's choice, or null */
    static InstanceName of(@Nullable String configured, Path data) {
        if (configured != null) {
            return new InstanceName(configured, null, null);
        }
        String fresh = HexFormat.of().toHexDigits((short) new SecureRandom().nextInt());
        try {
            Files.createDirectories(data);
            for (int number = 1; number <= MAX_FILES; number++) {
                InstanceName name = tryLock(data.toRealPath().resolve(number == 1 ? FILE : FILE + "-" + number), fresh);
                if (name != null) {
                    return name;
                }
            }
            throw new IOException(MAX_FILES + " other connectors use this directory");
        } catch (IOException unusable) {
            log.warn(
                    "cannot keep this connector's name in {}: {}; it will have another one after a restart, unless you set trestle.connector.instance",
                    data,
                    FailureCauses.describe(unusable));
            return new InstanceName(withHost(fresh), null, null);
        }
    }

    private static @Nullable InstanceName tryLock(Path file, String fresh) throws IOException {
        if (!LOCKED.add(file)) {
            return null;
        }
        FileChannel channel = null;
        InstanceName name = null;
        try {
            channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            name = channel.tryLock() == null
                    ? null
                    : new InstanceName(withHost(suffixIn(channel, fresh)), file, channel);
            return name;
        } finally {
            if (name == null) {
                LOCKED.remove(file);
                if (channel != null) {
                    channel.close();
                }
            }
        }
    }

    private static String suffixIn(FileChannel channel, String fresh) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(fresh.length());
        channel.read(content, 0);
        String saved = new String(content.array(), UTF_8);
        if (SUFFIX.matcher(saved).matches()) {
            return saved;
        }
        channel.truncate(0).write(ByteBuffer.wrap((fresh + "\n").getBytes(UTF_8)), 0);
        channel.force(true);
        return fresh;
    }

    private static String withHost(String suffix) {
        String name = NodeConfig.hostName().replaceFirst("\\..*", "") + "-" + suffix;
        return LeaseRequest.isName(name) ? name : "connector-" + suffix;
    }

    String text() {
        return text;
    }

    @Override
    public void close() {
        if (file != null && lock != null) {
            try {
                lock.close();
            } catch (IOException failed) {
                log.warn("cannot unlock {}: {}", file, FailureCauses.describe(failed));
            }
            LOCKED.remove(file);
        }
    }
}
