//! The manual, with a module for each page. Begin with [`services`] or [`protocol`], or with [`start`] for the command.
//!
//! `netsplit guide` prints the same pages, and also those on platforms, commands and their output, scenario keys, models and
//! environment variables.

/// Declares a module for each page of `docs/`. Only rustdoc reads the files, so editing a page rebuilds nothing.
macro_rules! pages {
    ($($(#[$cfg:meta])* $module:ident $page:literal,)*) => {
        // A page defines its links as `[name]: name.md`. In Markdown the first definition wins, so these replace them.
        macro_rules! links {
            () => {
                concat!(
                    $("[", $page, "]: ../", stringify!($module), "/index.html\n",)*
                    "[output]: ../index.html\n[platforms]: ../index.html\n[scenarios]: ../index.html\n\n"
                )
            };
        }
        $(
            $(#[$cfg])*
            #[doc = links!()]
            #[cfg_attr(any(doc, doctest), doc = include_str!(concat!("../../docs/", $page, ".md")))]
            pub mod $module {}
        )*
    };
}

pages! {
    binaries "binaries",
    clusters "clusters",
    course "course",
    crashes "crashes",
    crates "crates",
    debug "debug",
    explain "explain",
    faults "faults",
    #[cfg(feature = "plot")]
    figures "figures",
    glossary "glossary",
    history "history",
    liveness "liveness",
    images "images",
    install "install",
    lessons "lessons",
    limits "limits",
    maelstrom "maelstrom",
    measures "measures",
    parts "parts",
    programs "programs",
    protocol "protocol",
    replay "replay",
    #[cfg(feature = "explorer")]
    search "search",
    #[cfg(any(feature = "checker", not(doctest)))]
    security "SECURITY",
    services "services",
    start "start",
    sweep "sweep",
    syscalls "syscalls",
    traffic "traffic",
    test "test",
    threads "threads",
    watch "watch",
    writing_scenarios "writing-scenarios",
}

pub mod model {
    //! # Add a model to the command
    //!
    //! The command line is a library, `netsplit-command`, which also runs the models of your own crate.
    //! `netsplit guide model` shows how to write one.
}
