/**
 * Reads the node's configuration file, reports invalid options, and defines the options that all parts of a node use.
 * Each subsystem has a record of its own options and reads it with {@link org.trestle.runtime.config.Options}.
 */
@NullMarked
package org.trestle.runtime.config;

import org.jspecify.annotations.NullMarked;
