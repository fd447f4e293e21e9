/**
 * Parses, validates and builds data forms (XEP-0004). Callers interpret the fields. This package imports {@code xml}.
 */
@NullMarked
package org.trestle.protocol.form;

import org.jspecify.annotations.NullMarked;
