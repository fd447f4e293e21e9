package org.trestle.testing;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/** Loads classes a second time, and replaces names in their bytecode, so that they use a test's classes in place of the JDK's. */
public class RenamingClassLoader extends ClassLoader {
    private static final int UTF8 = 1;

    private final Predicate<String> isReloaded;
    private final Function<String, Map<String, String>> replacements;

    /** Both functions receive the name of a class. The replacements are internal names of classes, or names of methods. */
    public RenamingClassLoader(Predicate<String> isReloaded, Function<String, Map<String, String>> replacements) {
        super(RenamingClassLoader.class.getClassLoader());
        this.isReloaded = isReloaded;
        this.replacements = replacements;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!isReloaded.test(name)) {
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
            byte[] bytes = renamed(file.readAllBytes(), replacements.apply(name));
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException failure) {
            throw new ClassNotFoundException(name, failure);
        }
    }

    /** Returns the class file with the names in its constant pool replaced (JVM specification, section 4.4). */
    private static byte[] renamed(byte[] type, Map<String, String> names) throws IOException {
        if (names.isEmpty()) {
            return type;
        }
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
