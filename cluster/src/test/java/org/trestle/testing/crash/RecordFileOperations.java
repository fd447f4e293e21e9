package org.trestle.testing.crash;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.trestle.testing.RenamingClassLoader;

/**
 * Runs each test with copies of Trestle's and Atomix's classes that report their writes and flushes to {@link FileRecording}.
 * The test's own class is copied too, so it must receive its temporary directory as a parameter, and have no life cycle methods.
 */
public class RecordFileOperations implements InvocationInterceptor {
    private static final String CHANNEL = RecordingChannel.class.getName().replace('.', '/');
    private static final Map<String, String> RANDOM_ACCESS = Map.of(
            "java/io/RandomAccessFile",
            RecordingRandomAccessFile.class.getName().replace('.', '/'),
            "java/io/FileDescriptor",
            CHANNEL,
            "getFD",
            "recordingChannel",
            "getChannel",
            "recordingChannel");

    private final ClassLoader loader;

    public RecordFileOperations() {
        this(name -> Map.of());
    }

    /** @param further returns more replacements for a class */
    protected RecordFileOperations(Function<String, Map<String, String>> further) {
        loader = new RenamingClassLoader(
                name -> name.startsWith("io.atomix.")
                        || (name.startsWith("org.trestle.") && !name.startsWith(FileRecording.class.getPackageName())),
                name -> {
                    Map<String, String> names = new HashMap<>(further.apply(name));
                    names.put("java/nio/channels/FileChannel", CHANNEL);
                    if (name.startsWith("io.atomix.storage.")) {
                        names.putAll(RANDOM_ACCESS);
                    }
                    return names;
                });
    }

    @Override
    public void interceptTestMethod(
            Invocation<@Nullable Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        invocation.skip();
        Class<?> copy = loader.loadClass(call.getTargetClass().getName());
        Constructor<?> constructor = copy.getDeclaredConstructor();
        Method test = copy.getDeclaredMethod(
                call.getExecutable().getName(), call.getExecutable().getParameterTypes());
        constructor.setAccessible(true);
        test.setAccessible(true);
        try {
            test.invoke(constructor.newInstance(), call.getArguments().toArray());
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        }
    }
}
