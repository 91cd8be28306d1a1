package org.apache.wicket;

import java.io.Serializable;

/** Has the name by which the library recognizes Wicket. */
public class Session implements Serializable {
    private static final long serialVersionUID = 1;
}
