/** Export, diff and apply for the settings file, whose sections the capabilities declare. */
@NullMarked
package org.trestle.operations.settings;

import org.jspecify.annotations.NullMarked;
