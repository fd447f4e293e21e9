/**
 * Settings that operators change with console commands. Cluster-wide settings are in the replicated tables
 * {@code settings} and {@code domains}; a node's local settings are in a file in its data directory. Imports the
 * cluster's tables.
 */
@NullMarked
package org.trestle.node.settings;

import org.jspecify.annotations.NullMarked;
