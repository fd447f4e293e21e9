package org.trestle.deploy.simulation.loader;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/** Loads the server, Atomix and the simulation a second time, rewritten by {@link ClassRewriter}. */
public final class SimulationClassLoader extends ClassLoader {
    private final Set<String> shared;

    /** @param shared the types through which the caller talks to the simulation, which are not loaded again */
    public SimulationClassLoader(Class<?>... shared) {
        super(SimulationClassLoader.class.getClassLoader());
        this.shared = Arrays.stream(shared).map(Class::getName).collect(Collectors.toSet());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!(name.startsWith("org.trestle.") || name.startsWith("io.atomix.")) || shared.contains(name)) {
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
            byte[] bytes = ClassRewriter.rewrite(file.readAllBytes());
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException failure) {
            throw new ClassNotFoundException(name, failure);
        }
    }
}
