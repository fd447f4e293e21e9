package org.trestle.operations.migration.prosody;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.operations.migration.source.ByteScanner;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportSource;
import org.trestle.operations.migration.source.InputFiles;
import org.trestle.operations.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.shell.ConsoleException;

/** Reads Prosody's data directory, in which the file {@code HOST/STORE/USER.dat} or {@code .list} holds one user's part of one store. */
public final class ProsodySource implements ImportSource {
    private static final String PEP_ITEMS_PREFIX = "pep_";
    private static final Set<String> OWNER_STORES = Set.of("accounts", "config");

    /**
     * Prosody's stores for indexes and transient state. They hold no user data, so they are skipped without a warning.
     */
    private static final Set<String> INTERNAL_STORES =
            Set.of("archive_cleanup", "muc_log_cleanup", "state", "smacks_h", "cron", "account_details");

    private interface RecordHandler {
        void accept(BareJid owner, LuaOrErlangValue record) throws ConsoleException;
    }

    private record StoreDirectory(String path, String host, String name) {}

    private final InputFiles files;
    private final List<StoreDirectory> stores;

    private ProsodySource(InputFiles files, List<StoreDirectory> stores) {
        this.files = files;
        this.stores = stores;
    }

    /**
     * Returns a source that reads the given Prosody data directory, or null if the directory contains no Prosody data.
     */
    public static @Nullable ProsodySource find(InputFiles files, String directory)
            throws IOException, ConsoleException {
        List<StoreDirectory> stores = new ArrayList<>();
        for (String host : subdirectories(files, directory)) {
            for (String store : subdirectories(files, directory + "/" + host)) {
                stores.add(new StoreDirectory(directory + "/" + host + "/" + store, decode(host), decode(store)));
            }
        }
        boolean found = stores.stream()
                .anyMatch(store ->
                        OWNER_STORES.contains(store.name()) || store.name().equals("roster"));
        return found ? new ProsodySource(files, stores) : null;
    }

    private static List<String> subdirectories(InputFiles files, String directory)
            throws IOException, ConsoleException {
        return entries(files, directory).stream()
                .filter(name -> name.endsWith("/"))
                .map(name -> name.substring(0, name.length() - 1))
                .toList();
    }

    private static List<String> entries(InputFiles files, String directory) throws IOException, ConsoleException {
        return Objects.requireNonNullElse(files.list(directory), List.of());
    }

    /** Decodes a file name, in which Prosody percent-encodes all characters other than letters and digits. */
    private static String decode(String fileName) {
        return URLDecoder.decode(
                fileName.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2b"), StandardCharsets.UTF_8);
    }

    @Override
    public String format() {
        return "Prosody's data directory";
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        ProsodyRecords records = new ProsodyRecords(sink);
        for (StoreDirectory store : stores) {
            if (OWNER_STORES.contains(store.name())) {
                read(store, sink, store.name().equals("accounts") ? records::account : records::room);
            }
        }
    }

    /**
     * Passes the data of all stores to the sink. The PEP nodes and then their items come last, as
     * {@link ImportSink#pepNode} requires.
     */
    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        ProsodyRecords records = new ProsodyRecords(sink);
        List<StoreDirectory> ordered = new ArrayList<>(stores);
        ordered.sort(Comparator.comparing((StoreDirectory store) -> store.name().startsWith(PEP_ITEMS_PREFIX))
                .thenComparing(store -> store.name().equals("pep")));
        for (StoreDirectory store : ordered) {
            RecordHandler handler = handler(records, store.name());
            if (handler != null) {
                read(store, sink, handler);
            } else if (!OWNER_STORES.contains(store.name()) && !INTERNAL_STORES.contains(store.name())) {
                sink.skipped("the store " + store.name() + " of " + store.host(), "this kind of data is not imported");
            }
        }
    }

    private static @Nullable RecordHandler handler(ProsodyRecords records, String store) {
        if (store.startsWith(PEP_ITEMS_PREFIX)) {
            return (account, item) -> records.pepItem(account, store.substring(PEP_ITEMS_PREFIX.length()), item);
        }
        return switch (store) {
            case "roster" -> records::roster;
            case "blocklist" -> records::blockList;
            case "vcard" -> records::vCard;
            case "private" -> records::privateXml;
            case "pep" -> records::pepNodes;
            case "archive", "archive2" -> records::archivedMessage;
            case "archive_prefs", "archive2_prefs" -> records::archivePreferences;
            case "offline" -> records::offlineMessage;
            case "muc_log" -> records::roomMessage;
            default -> null;
        };
    }

    private void read(StoreDirectory store, ImportSink sink, RecordHandler handler)
            throws IOException, ConsoleException {
        for (String name : entries(files, store.path())) {
            String path = store.path() + "/" + name;
            if (name.endsWith(".lidx")) {
                continue; // Skip .lidx files, which only index the .list file of the same name.
            }
            if (!name.endsWith(".dat") && !name.endsWith(".list")) {
                sink.skipped(path, "it is not a Prosody data file, whose name would end with .dat or .list");
            } else if (Jid.parse(decode(name.substring(0, name.lastIndexOf('.'))) + "@" + store.host())
                    instanceof BareJid owner) {
                readFile(path, owner, sink, handler);
            } else {
                sink.skipped(path, "its name is not a valid address");
            }
        }
    }

    private void readFile(String path, BareJid owner, ImportSink sink, RecordHandler handler)
            throws IOException, ConsoleException {
        try (LuaReader reader = new LuaReader(new ByteScanner(path, files.open(path)))) {
            for (LuaOrErlangValue next = reader.next(); next != null; next = reader.next()) {
                LuaOrErlangValue record = next;
                sink.attempt(() -> path + ", line " + reader.line(), () -> handler.accept(owner, record));
            }
        }
    }
}
