# Empty words are arguments, and an empty variable is set. Only an entry point that is empty as a whole stands for none.
services:
  image: { image: case }
  command: { image: case, command: ["", a, ""] }
  entrypoint: { image: case, entrypoint: [show, --save, ""] }
  text: { image: case, entrypoint: show '' a, command: '"" b' }
  reset: { image: case, entrypoint: [""], command: [show, alone] }
  variable: { image: box, environment: { EMPTY: "" }, command: [sh, -c, 'echo "<$${EMPTY-unset}>"'] }
