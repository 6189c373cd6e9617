// Package roster makes lists of many machines short enough for people: problems come first, and machines that are alike are summed up.
//
// It leaves a list of up to Few machines as it is. Commands and pages use it only for what people read, never for JSON.
package roster

// Few is the largest number of machines that are listed one by one.
const Few = 10

// examples is how many machines or jobs of a large group are still described one by one.
const examples = 3
