//! The manual, with a module for each page. Begin with [`test`](mod@test), [`replay`] or [`figures`].
//!
//! `netsplit guide` prints the same pages, and also those on commands, scenario keys and models.

/// Declares a module for each page of `docs/`. Only rustdoc reads the files, so editing a page rebuilds nothing.
macro_rules! pages {
    ($($(#[$cfg:meta])* $module:ident $page:literal,)*) => {
        // A page defines its links as `[name]: name.md`. In Markdown the first definition wins, so these replace them.
        macro_rules! links {
            () => {
                concat!(
                    $("[", $page, "]: ../", stringify!($module), "/index.html\n",)*
                    "[commands]: ../index.html\n[models]: ../index.html\n[scenarios]: ../index.html\n\n"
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
    compose "compose",
    course "course",
    crates "crates",
    debug "debug",
    faults "faults",
    figures "figures",
    gallery "gallery",
    glossary "glossary",
    how_a_run_works "how-a-run-works",
    install "install",
    lessons "lessons",
    limits "limits",
    liveness "liveness",
    measures "measures",
    // Its example needs `netsplit-scenario`, which tests it.
    #[cfg(not(doctest))]
    model "model",
    output "output",
    playground "playground",
    #[cfg(any(feature = "plot", not(doctest)))]
    plots "plots",
    program_checks "program-checks",
    program_faults "program-faults",
    program_setup "program-setup",
    programs "programs",
    #[cfg(any(feature = "checker", not(doctest)))]
    protocol "protocol",
    replay "replay",
    #[cfg(any(feature = "explorer", not(doctest)))]
    search "search",
    security "SECURITY",
    #[cfg(any(feature = "checker", not(doctest)))]
    services "services",
    shrinking "shrinking",
    start "start",
    // Its examples need the models, whose crate tests them.
    #[cfg(not(doctest))]
    stories "stories",
    sweep "sweep",
    syscalls "syscalls",
    tables "tables",
    test "test",
    tuning "tuning",
    watch "watch",
    writing_scenarios "writing-scenarios",
}
