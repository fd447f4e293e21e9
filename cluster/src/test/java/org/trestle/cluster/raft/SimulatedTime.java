package org.trestle.cluster.raft;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;

/**
 * Loads Atomix and the engine a second time, with a clock, threads and randomness that the test controls. Atomix
 * creates its own threads and reads the system clock, so those class names are replaced in its bytecode while it is
 * loaded.
 */
final class SimulatedTime extends ClassLoader {
    private static final String OURS = "org/trestle/cluster/raft/";
    private static final Map<String, String> ATOMIX = Map.of(
            "java/lang/System", OURS + "SimSystem",
            "java/util/Random", OURS + "SimRandom",
            "io/atomix/utils/concurrent/SingleThreadContext", OURS + "SimContext");
    private static final Map<String, String> CLOSING = Map.of("java/lang/Thread", OURS + "SimThread");
    private static final int UTF8 = 1;

    SimulatedTime() {
        super(SimulatedTime.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.atomix.") && !name.startsWith("org.trestle.cluster.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? define(name) : loaded;
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = file.readAllBytes();
            if (name.startsWith("io.atomix.protocols.raft.") || name.endsWith(".WallClockTimestamp")) {
                bytes = renamed(bytes, ATOMIX);
            } else if (name.equals("org.trestle.cluster.raft.AtomixLog")) {
                bytes = renamed(bytes, CLOSING);
            }
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException failure) {
            throw new ClassNotFoundException(name, failure);
        }
    }

    /** Returns the class file with the names in its constant pool replaced (JVM specification, section 4.4). */
    private static byte[] renamed(byte[] type, Map<String, String> names) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(type));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(type.length + 256);
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(in.readLong()); // magic number and version
        int count = in.readUnsignedShort();
        out.writeShort(count);
        for (int i = 1; i < count; i++) {
            int tag = in.readUnsignedByte();
            out.writeByte(tag);
            if (tag == UTF8) {
                String text = in.readUTF();
                for (Map.Entry<String, String> name : names.entrySet()) {
                    text = text.equals(name.getKey())
                            ? name.getValue()
                            : text.replace("L" + name.getKey() + ";", "L" + name.getValue() + ";");
                }
                out.writeUTF(text);
            } else {
                out.write(in.readNBytes(length(tag)));
                i += tag == 5 || tag == 6 ? 1 : 0; // long and double occupy two slots
            }
        }
        in.transferTo(out);
        return bytes.toByteArray();
    }

    private static int length(int tag) {
        return switch (tag) {
            case 7, 8, 16, 19, 20 -> 2;
            case 15 -> 3;
            case 3, 4, 9, 10, 11, 12, 17, 18 -> 4;
            case 5, 6 -> 8;
            default -> throw new IllegalArgumentException("unknown constant " + tag);
        };
    }
}
